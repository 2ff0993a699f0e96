// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// readPoolInput returns the MachineDeployments a and b, and a MachinePool that is also named a.
func readPoolInput(t testing.TB) Input {
	t.Helper()
	input := readInput(t, "testdata/class.yaml")
	ref := clusterv1.ClusterClassTemplateReference{APIVersion: "infrastructure.cluster.x-k8s.io/v1beta2", Kind: "DockerMachinePoolTemplate", Name: "small"}
	input.Templates[ref] = &contract.Object{Contract: contract.V1Beta2, Unstructured: &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": ref.APIVersion, "kind": ref.Kind, "metadata": map[string]any{"name": ref.Name},
		"spec": map[string]any{"template": map[string]any{"spec": map[string]any{}}},
	}}}
	class := clusterv1.MachinePoolClass{Class: "worker", FailureDomains: []string{"x", "y"}, MinReadySeconds: new(int32(5))}
	class.Bootstrap.TemplateRef, class.Infrastructure.TemplateRef = input.Class.Spec.Workers.MachineDeployments[0].Bootstrap.TemplateRef, ref
	input.Class.Spec.Workers.MachinePools = []clusterv1.MachinePoolClass{class}
	input.Cluster.Spec.Topology.Workers.MachinePools = []clusterv1.MachinePoolTopology{{Class: "worker", Name: "a", Replicas: new(int32(4))}}
	return input
}

// addPatch sets the field probe in all templates of a kind.
func addPatch(input Input, kind, text string) {
	selector := clusterv1.PatchSelector{Kind: kind}
	_ = yaml.Unmarshal([]byte(`{controlPlane: true, machineDeploymentClass: {names: ["*"]}, machinePoolClass: {names: ["*"]}}`), &selector.MatchResources)
	for ref := range input.Templates {
		if ref.Kind == kind {
			selector.APIVersion = ref.APIVersion
		}
	}
	input.Class.Spec.Patches = append(input.Class.Spec.Patches, clusterv1.ClusterClassPatch{Name: "probe", Definitions: []clusterv1.PatchDefinition{{
		Selector: selector, JSONPatches: []clusterv1.JSONPatch{{Op: "add", Path: "/spec/template/spec/probe", ValueFrom: &clusterv1.JSONPatchValue{Template: text}}},
	}}})
}

func probe(object *unstructured.Unstructured) any {
	value, found, _ := unstructured.NestedFieldNoCopy(object.Object, "spec", "probe")
	if !found {
		value, _, _ = unstructured.NestedFieldNoCopy(object.Object, "spec", "template", "spec", "probe")
	}
	return value
}

func TestPool(t *testing.T) {
	input := readPoolInput(t)
	input.Class.Spec.Workers.MachinePools[0].Naming.Template = "{{ .cluster.name }}-pool-{{ .machinePool.topologyName }}"
	topology := &input.Cluster.Spec.Topology.Workers.MachinePools[0]
	topology.FailureDomains = []string{"z"}
	topology.Variables.Overrides = []clusterv1.ClusterVariable{{Name: "image", Value: clusterv1.JSON{Raw: []byte(`"gpu"`)}}, {Name: "limits", Value: clusterv1.JSON{Raw: []byte(`{}`)}}}
	addPatch(input, "DockerMachinePoolTemplate", "{{ .image }} {{ with .builtin.machinePool }}{{ .name }} {{ .topologyName }} {{ .class }} {{ .replicas }} {{ .version }}{{ end }}")
	objects := mustCompute(t, input)
	checkStable(t, input, objects)
	input.Existing = existingObjects(t, objects)
	workers := input.Existing.Workers[PoolGroup("a")]
	if got, want := probe(workers.Infrastructure.Unstructured), "gpu one-pool-a a worker 4 v1.37.3"; got != want {
		t.Errorf("the patch wrote %q, want %q", got, want)
	}
	if strings.Contains(fmt.Sprint(workers.Bootstrap.Object), "max-pods") {
		t.Error("the pool has a patch for the class of MachineDeployments with the same name")
	}
	spec := workers.MachineSpec()
	if got, want := fmt.Sprintln(workers.Pool.Spec.FailureDomains, *spec.MinReadySeconds, spec.Bootstrap.ConfigRef.Kind, spec.InfrastructureRef.Kind), "[z] 5 KubeadmConfig DockerMachinePool\n"; got != want {
		t.Errorf("the pool has %q, want %q", got, want)
	}

	addPatch(input, "KubeadmConfigTemplate", "changed")
	addPatch(input, "DockerMachinePoolTemplate", "changed")
	if changed := mustCompute(t, input).Workers[2]; changed.Bootstrap.GetName() == workers.Bootstrap.GetName() || changed.Infrastructure.GetName() != workers.Infrastructure.GetName() {
		t.Errorf("got %s and %s, want another bootstrap configuration and the same infrastructure pool", changed.Bootstrap.GetName(), changed.Infrastructure.GetName())
	}
	spec.InfrastructureRef.Kind = "DevMachinePool"
	if _, err := compute(t, input); err == nil || !strings.Contains(err.Error(), "MachinePool a: its hosts belong to a DevMachinePool") {
		t.Errorf("with another kind, the error is %v", err)
	}
}

func TestEqualNamesAreRefused(t *testing.T) {
	input := readPoolInput(t)
	input.Class.Spec.Workers.MachineDeployments[0].Naming.Template = "{{ .cluster.name }}"
	if _, err := compute(t, input); err == nil || !strings.Contains(err.Error(), "a and b would both be MachineDeployment one") {
		t.Errorf("error is %v", err)
	}
}

func TestPoolWithoutBootstrapDataIsIncomplete(t *testing.T) {
	for status, want := range map[string]bool{"True": true, "False": false} {
		pool := &clusterv1.MachinePool{}
		if err := yaml.Unmarshal([]byte(`status: {replicas: 1, availableReplicas: 1, conditions: [{type: BootstrapConfigReady, status: "`+status+`"}]}`), pool); err != nil {
			t.Fatal(err)
		}
		if got := (ExistingWorkers{Pool: pool}).IsComplete(); got != want {
			t.Errorf("BootstrapConfigReady is %s: complete is %t", status, got)
		}
	}
}
