// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"encoding/json"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// existingObjects returns the objects as an API server would after they were applied.
func existingObjects(t testing.TB, objects Objects) Existing {
	t.Helper()
	object := func(applied *unstructured.Unstructured) *contract.Object {
		return &contract.Object{Unstructured: applied.DeepCopy(), Contract: contract.V1Beta2}
	}
	existing := Existing{ControlPlane: object(objects.ControlPlane), ControlPlaneMachines: object(objects.ControlPlaneMachines), Workers: map[Group]ExistingWorkers{}}
	for _, workers := range objects.Workers {
		one := ExistingWorkers{Bootstrap: object(workers.Bootstrap), Infrastructure: object(workers.Infrastructure)}
		if workers.IsPool() {
			one.Pool = &clusterv1.MachinePool{}
		} else {
			one.Deployment = &clusterv1.MachineDeployment{}
		}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(workers.Object.Object, one.Object()); err != nil {
			t.Fatal(err)
		}
		existing.Workers[workers.Group] = one
	}
	return existing
}

// checkStable checks that the same input gives the same objects, also after they exist: nothing is applied again, and no machine
// is replaced.
func checkStable(t *testing.T, input Input, first Objects) {
	t.Helper()
	for _, existing := range []Existing{input.Existing, existingObjects(t, first)} {
		input.Existing = existing
		if diff := cmp.Diff(first, mustCompute(t, input), cmpopts.IgnoreFields(Objects{}, "Secrets")); diff != "" {
			t.Errorf("the second computation differs (-first +second):\n%s", diff)
		}
	}
}

func mustCompute(t *testing.T, input Input) Objects {
	t.Helper()
	objects, err := compute(t, input)
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

// Any schema, value and template give stable objects or an error that names the class, and leave the input unchanged.
func FuzzCompute(f *testing.F) {
	f.Add(`{"type":"string"}`, `"a"`, `{{ .fuzz }}`)
	f.Add(`{"type":"integer","maximum":4}`, `4000`, `x`)
	f.Add(`{"type":"object","properties":{"a":{"type":"number","default":1.5}}}`, `{}`, `{{ toJson .fuzz }}`)
	f.Add(`{"type":"object","additionalProperties":{"type":"integer"}}`, `{"a":1,"b":2,"c":3,"d":4}`, `x{{ keys .fuzz }}{{ values .fuzz }}`)
	f.Add(`{"type":"array","items":{"type":"string"},"x-kubernetes-validations":[{"rule":"self[5] == 'a'"}]}`, `["a"]`, `x`)
	f.Add(`{"x-kubernetes-preserve-unknown-fields":true}`, `[null,{}]`, `{{ toJson .builtin }}`)
	f.Add(`{"type":"boolean"}`, `true`, `{conditions: [{a: 1}], taints: [], finalizers: [{}]}`)
	base := readPoolInput(f)
	f.Fuzz(func(t *testing.T, schema, value, text string) {
		input := base
		input.Class, input.Cluster = base.Class.DeepCopy(), base.Cluster.DeepCopy()
		variable := clusterv1.ClusterClassVariable{Name: "fuzz"}
		if json.Unmarshal([]byte(schema), &variable.Schema.OpenAPIV3Schema) != nil {
			return
		}
		input.Class.Spec.Variables = append(input.Class.Spec.Variables, variable)
		input.Cluster.Spec.Topology.Variables = []clusterv1.ClusterVariable{{Name: "fuzz", Value: clusterv1.JSON{Raw: []byte(value)}}}
		for _, kind := range []string{"DockerMachineTemplate", "KubeadmConfigTemplate", "DockerMachinePoolTemplate"} {
			addPatch(input, kind, text)
		}
		class, cluster := input.Class.DeepCopy(), input.Cluster.DeepCopy()
		if objects, err := compute(t, input); err == nil {
			checkStable(t, input, objects)
		} else if !strings.Contains(err.Error(), "ClusterClass small") {
			t.Errorf("the error does not name the class: %v", err)
		}
		if diff := cmp.Diff(class, input.Class) + cmp.Diff(cluster, input.Cluster); diff != "" {
			t.Errorf("the input changed:\n%s", diff)
		}
	})
}

func TestWorkIsLimited(t *testing.T) {
	input := readPoolInput(t)
	for range 900 {
		addPatch(input, "DockerMachineTemplate", `{{ range until 7 }}{{ $x := repeat 60000 "x" }}{{ end }}x`)
	}
	if _, err := compute(t, input); err == nil || !strings.Contains(err.Error(), "together take more than") {
		t.Errorf("error is %v", err)
	}
}

// Patches of any text change only the spec of the selected template, end soon, and do not change the template of the class.
func FuzzPatch(f *testing.F) {
	f.Add("/spec/template/spec/customImage", "{{ .image }}:{{ .builtin.controlPlane.version }}")
	f.Add("/spec/template/spec/list/0/x", "{{ range until 100 }}{{ . }}{{ end }}")
	f.Add("/metadata/name", "x")
	f.Add("/spec/a~1b/~0", `{{ $x := dict "a" 1 }}{{ set $x "b" $x }}`)
	f.Add("/spec/template/-", `{{ repeat 100000 (repeat 100000 "x") }}`)
	f.Add("/spec/x", `{{ $x := list "x" }}{{ range until 60 }}{{ $x = concat $x $x }}{{ end }}{{ len $x }}`)
	f.Add("/spec/x", `{{ regexReplaceAll "" (repeat 60000 "x") (repeat 60000 "$0") }}`)
	f.Add("/spec/x", `{{ .image | nindent 999999999 }}{{ seq 1 999999999 }}`)
	input := readInput(f, "testdata/class.yaml")
	var template *unstructured.Unstructured
	for ref, object := range input.Templates {
		if ref.Kind == "DockerMachineTemplate" {
			template = object.Unstructured
		}
	}
	f.Fuzz(func(t *testing.T, path, text string) {
		class := &clusterv1.ClusterClass{Spec: clusterv1.ClusterClassSpec{Patches: []clusterv1.ClusterClassPatch{{
			Name: "fuzz", Definitions: []clusterv1.PatchDefinition{{
				Selector:    clusterv1.PatchSelector{APIVersion: template.GetAPIVersion(), Kind: template.GetKind(), MatchResources: clusterv1.PatchSelectorMatch{ControlPlane: new(true)}},
				JSONPatches: []clusterv1.JSONPatch{{Op: "add", Path: path, ValueFrom: &clusterv1.JSONPatchValue{Template: text}}},
			}},
		}}}}
		values := map[string]any{"image": "node", "builtin": map[string]any{"controlPlane": map[string]any{"version": "v1.37.3"}}}
		before, beforeValues := template.DeepCopy(), copyJSON(values)
		began := processorTime(t)
		result, err := new(patcher).patched(class, template, template.GetAPIVersion(), use{controlPlane: true}, values)
		if took := processorTime(t) - began; took > 5*time.Second {
			t.Errorf("took %s", took)
		}
		if diff := cmp.Diff(before, template) + cmp.Diff(beforeValues, any(values)); diff != "" {
			t.Fatalf("the input changed:\n%s", diff)
		}
		if err != nil {
			if !strings.Contains(err.Error(), "patch fuzz of ClusterClass") {
				t.Errorf("the error does not name the patch: %v", err)
			}
			return
		}
		unstructured.RemoveNestedField(result.Object, "spec")
		unstructured.RemoveNestedField(before.Object, "spec")
		if diff := cmp.Diff(before, result); diff != "" {
			t.Errorf("the patch changed more than the spec:\n%s", diff)
		}
	})
}

func TestNextVersions(t *testing.T) {
	input := readInput(t, "testdata/class.yaml")
	objects, err := compute(t, input)
	if err != nil {
		t.Fatal(err)
	}
	input.Existing = existingObjects(t, objects)
	controlPlane := input.Existing.ControlPlane.Object
	controlPlane["status"] = map[string]any{
		"initialization": map[string]any{"controlPlaneInitialized": true}, "replicas": int64(3), "readyReplicas": int64(3), "upToDateReplicas": int64(3), "availableReplicas": int64(3),
		"versions": []any{map[string]any{"version": "v1.37.3", "replicas": int64(3)}},
	}
	for _, test := range []struct {
		name, wanted string
		known        []string
		change       func()
		// controlPlane and workers a and b are the next versions.
		controlPlane, a, b, problem string
	}{
		{"nothing to do", "v1.37.3", nil, nil, "v1.37.3", "v1.37.3", "v1.37.3", ""},
		{"the control plane is first", "v1.38.0", nil, nil, "v1.38.0", "v1.37.3", "v1.37.3", ""},
		{"one minor version at a time", "v1.39.0", []string{"v1.38.1", "v1.38.10", "v1.38.2"}, nil, "v1.38.10", "v1.37.3", "v1.37.3", ""},
		{"an unknown version in between", "v1.39.0", []string{"v1.36.0"}, nil, "", "", "", "cannot skip Kubernetes v1.38"},
		{"a downgrade", "v1.36.9", nil, nil, "", "", "", "cannot be downgraded"},
		{"an unstable control plane waits", "v1.38.0", nil, func() { controlPlane["status"].(map[string]any)["readyReplicas"] = int64(2) }, "v1.37.3", "v1.37.3", "v1.37.3", ""},
		{"one MachineDeployment follows", "v1.37.3", nil, func() {
			controlPlane["status"].(map[string]any)["readyReplicas"] = int64(3)
			input.Existing.Workers[DeploymentGroup("a")].Deployment.Spec.Template.Spec.Version = "v1.36.0"
			input.Existing.Workers[DeploymentGroup("b")].Deployment.Spec.Template.Spec.Version = "v1.36.0"
		}, "v1.37.3", "v1.37.3", "v1.36.0", ""},
		{"old workers go first", "v1.38.0", nil, func() {
			input.Existing.Workers[DeploymentGroup("a")].Deployment.Spec.Template.Spec.Version = "v1.34.0"
		}, "v1.37.3", "v1.37.3", "v1.36.0", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.change != nil {
				test.change()
			}
			input.Cluster.Spec.Topology.Version, input.Class.Spec.KubernetesVersions = test.wanted, test.known
			upgrade, err := NextVersions(input.Cluster, input.Class, input.Existing)
			if test.problem != "" {
				if err == nil || !strings.Contains(err.Error(), test.problem) {
					t.Errorf("error is %v, want %q", err, test.problem)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			got := []string{upgrade.Versions.ControlPlane, upgrade.Versions.Workers[DeploymentGroup("a")], upgrade.Versions.Workers[DeploymentGroup("b")]}
			if diff := cmp.Diff([]string{test.controlPlane, test.a, test.b}, got); diff != "" {
				t.Errorf("versions (-want +got):\n%s\n%+v", diff, upgrade)
			}
		})
	}
}

func TestRevision(t *testing.T) {
	input := readInput(t, "testdata/class.yaml")
	revision := Revision{Class: input.Class}
	for _, ref := range TemplatesOf(input.Class) {
		revision.Templates = append(revision.Templates, input.Templates[ref.Ref])
	}
	name, err := revision.Name()
	if err != nil {
		t.Fatal(err)
	}
	packed, err := revision.Encode()
	if err != nil {
		t.Fatal(err)
	}
	decoded, err := DecodeRevision(packed)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := decoded.Name(); err != nil || again != name {
		t.Errorf("the decoded revision is %s (%v), want %s", again, err, name)
	}
	if diff := cmp.Diff(revision.Class.Spec, decoded.Class.Spec); diff != "" {
		t.Errorf("the decoded class differs:\n%s", diff)
	}
	revision.Class.Spec.Patches = nil
	if changed, err := revision.Name(); err != nil || changed == name {
		t.Errorf("a changed class has the same revision %s (%v)", changed, err)
	}
}

// processorTime does not grow while other processes have the processors.
func processorTime(t *testing.T) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		t.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
