// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// upgradableCluster returns the objects of create cluster and a control-plane Machine, all healthy.
func upgradableCluster(t *testing.T, change func(*creation.Request)) []*unstructured.Unstructured {
	t.Helper()
	objects := creation.Manifests(newClusterSpec(t, func(r *creation.Request) {
		r.Version, r.Workers = "v1.36.3", 1
		change(r)
	}))
	for _, object := range objects {
		if object.GetKind() == "KubeadmControlPlane" {
			setConditions(object, metav1.Condition{Type: "Available", Status: "True", Reason: "Available"})
		}
		object.SetUID("uid-" + object.GetUID())
	}
	machine := &clusterv1.Machine{}
	machine.Namespace, machine.Name = "default", "demo-control-plane-a"
	machine.Labels = map[string]string{clusterv1.ClusterNameLabel: "demo", clusterv1.MachineControlPlaneLabel: ""}
	machine.Spec.ClusterName, machine.Spec.Version = "demo", "v1.36.3"
	return append(objects, plan.Intent(clustertree.MachineKind, machine))
}

func setConditions(object *unstructured.Unstructured, list ...metav1.Condition) {
	var items []any
	for _, condition := range list {
		items = append(items, map[string]any{
			"type": condition.Type, "status": string(condition.Status), "reason": condition.Reason, "message": condition.Message,
			"lastTransitionTime": "2026-11-26T11:00:00Z",
		})
	}
	_ = unstructured.SetNestedSlice(object.Object, items, "status", "conditions")
}

func templatesFrom(objects []*unstructured.Unstructured) clustertree.TemplateReader {
	return func(kind schema.GroupKind, name string) (*unstructured.Unstructured, error) {
		for _, object := range objects {
			if object.GroupVersionKind().GroupKind() == kind && object.GetName() == name {
				return object, nil
			}
		}
		return nil, nil
	}
}

func objectOfKind(t *testing.T, objects []*unstructured.Unstructured, kind string) *unstructured.Unstructured {
	t.Helper()
	for _, object := range objects {
		if object.GetKind() == kind {
			return object
		}
	}
	t.Fatalf("no %s found", kind)
	return nil
}

func planEditsOf(t *testing.T, request upgrade.Request, objects []*unstructured.Unstructured) (upgrade.Plan, error) {
	t.Helper()
	tree, err := clustertree.New(objects, "demo")
	if err != nil {
		t.Fatal(err)
	}
	return request.PlanEdits(tree, templatesFrom(objects))
}

// The golden files have the objects that an upgrade writes, in order.
func TestUpgradeEdits(t *testing.T) {
	for name, test := range map[string]struct {
		request upgrade.Request
		change  func(t *testing.T, objects []*unstructured.Unstructured) []*unstructured.Unstructured
	}{
		"created": {},
		"by-hand": {change: func(t *testing.T, objects []*unstructured.Unstructured) []*unstructured.Unstructured {
			template := objectOfKind(t, objects, "DockerMachineTemplate") // the control plane's
			template.SetAnnotations(map[string]string{"kubectl.kubernetes.io/last-applied-configuration": "{}", "mine": "kept"})
			setField(t, template, "kindest/node:v1.36.3", "spec", "template", "spec", "customImage")
			setField(t, template, []any{map[string]any{"hostPath": "/var/run/docker.sock", "containerPath": "/var/run/docker.sock"}}, "spec", "template", "spec", "extraMounts")
			return objects
		}},
		"no-image":           {change: withoutImages},
		"other-provider":     {change: withOtherProvider},
		"image-given":        {request: upgrade.Request{Image: "registry.local/node:nightly"}},
		"control-plane-only": {request: upgrade.Request{ControlPlaneOnly: true}},
		"own-templates": {request: upgrade.Request{ControlPlaneTemplate: "mine", WorkersTemplate: "mine"}, change: func(t *testing.T, objects []*unstructured.Unstructured) []*unstructured.Unstructured {
			mine := objectOfKind(t, objects, "DockerMachineTemplate").DeepCopy()
			mine.SetName("mine")
			setField(t, mine, "slipway/node:v1.37.1", nodeimages.TemplatePath...)
			return append(objects, mine)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			objects := upgradableCluster(t, func(*creation.Request) {})
			if test.change != nil {
				objects = test.change(t, objects)
			}
			test.request.Version = "v1.37.1"
			u, err := planEditsOf(t, test.request, objects)
			if err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			if err := printObjects(&out, formatYAML, u.Objects()); err != nil {
				t.Fatal(err)
			}
			fmt.Fprintf(&out, "---\nimages: %v\n", u.Images())
			for _, note := range u.Notes {
				out.WriteString("note: " + note + "\n")
			}
			checkGolden(t, "upgrade/"+name+".yaml", out.String())
		})
	}
}

func withoutImages(_ *testing.T, objects []*unstructured.Unstructured) []*unstructured.Unstructured {
	for _, object := range objects {
		if object.GetKind() == "DockerMachineTemplate" {
			unstructured.RemoveNestedField(object.Object, nodeimages.TemplatePath...)
		}
	}
	return objects
}

func withOtherProvider(t *testing.T, objects []*unstructured.Unstructured) []*unstructured.Unstructured {
	for _, object := range objects {
		switch object.GetKind() {
		case "DockerMachineTemplate":
			object.SetKind("RackMachineTemplate")
		case "KubeadmControlPlane":
			setField(t, object, "RackMachineTemplate", "spec", "machineTemplate", "spec", "infrastructureRef", "kind")
		case "MachineDeployment":
			setField(t, object, "RackMachineTemplate", "spec", "template", "spec", "infrastructureRef", "kind")
		}
	}
	return objects
}

// The upgrade writes the same changes as the manifests in examples/talk.
func TestUpgradeMatchesTalkExample(t *testing.T) {
	var objects []*unstructured.Unstructured
	for _, name := range []string{"1-cluster", "2-docker-cluster", "3-control-plane", "4-workers"} {
		text, err := os.ReadFile("../../examples/talk/" + name + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		objects = append(objects, decodeObjects(t, text)...)
	}
	setConditions(objectOfKind(t, objects, "KubeadmControlPlane"), metav1.Condition{Type: "Available", Status: "True", Reason: "Available"})
	text, err := os.ReadFile("../../examples/talk/6-upgrade.yaml")
	if err != nil {
		t.Fatal(err)
	}
	u, err := planEditsOf(t, upgrade.Request{Version: catalog.PinnedVersions()[0], ControlPlaneOnly: true}, objects)
	if err != nil {
		t.Fatal(err)
	}
	written := u.Objects()
	for _, object := range written {
		object.SetOwnerReferences(nil) // controllers set the owner in the example
	}
	if diff := cmp.Diff(decodeObjects(t, text), written); diff != "" {
		t.Errorf("examples/talk (-) and the command (+):\n%s", diff)
	}
}

// The printed manifest has a warning if kubectl would remove fields.
func TestPrintUpgradeWarnsOfClientSideApply(t *testing.T) {
	objects := upgradableCluster(t, func(*creation.Request) {})
	fields := []metav1.ManagedFieldsEntry{{
		Manager: "kubectl-client-side-apply", Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "cluster.x-k8s.io/v1beta2", FieldsType: "FieldsV1",
		FieldsV1: metav1.NewFieldsV1(`{"f:metadata":{"f:annotations":{"f:kubectl.kubernetes.io/last-applied-configuration":{}}}}`),
	}}
	const warning = "was last applied without --server-side"
	for name, applied := range map[string]bool{"KubeadmControlPlane": true, "MachineDeployment": true, "Cluster": false} {
		for _, object := range objects {
			object.SetManagedFields(nil)
		}
		objectOfKind(t, objects, name).SetManagedFields(fields)
		u, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1"}, objects)
		if err != nil {
			t.Fatal(err)
		}
		tool, out, failures := newTool()
		if err := tool.printUpgrade(formatYAML, u); err != nil {
			t.Fatal(err)
		}
		if got := strings.Count(failures.String(), warning); (got == 1) != applied || strings.Contains(out.String(), warning) {
			t.Errorf("%s was applied without --server-side: got %d warnings: %s", name, got, failures)
		}
	}
}

// An upgrade does not repeat finished steps, and resumes at the next.
func TestUpgradeResumes(t *testing.T) {
	objects := upgradableCluster(t, func(*creation.Request) {})
	request := upgrade.Request{Version: "v1.37.1"}
	first, err := planEditsOf(t, request, objects)
	if err != nil {
		t.Fatal(err)
	}
	// Interrupted after the template.
	objects = append(objects, first.ControlPlane.Template.DeepCopy())
	second, err := planEditsOf(t, request, objects)
	if err != nil || second.ControlPlane.Template != nil || !second.ControlPlane.Needed() || second.ControlPlane.NewTemplate != first.ControlPlane.NewTemplate {
		t.Fatalf("after the template: %+v %v", second.ControlPlane, err)
	}
	// After the control plane, which is now rolling out and not healthy.
	controlPlane := objectOfKind(t, objects, "KubeadmControlPlane")
	setField(t, controlPlane, "v1.37.1", "spec", "version")
	setField(t, controlPlane, first.ControlPlane.NewTemplate, "spec", "machineTemplate", "spec", "infrastructureRef", "name")
	setConditions(controlPlane, metav1.Condition{Type: "Available", Status: "False", Reason: "NotAvailable"})
	third, err := planEditsOf(t, request, objects)
	if err != nil || third.ControlPlane.Needed() || len(third.Workers) != 1 || !third.Workers[0].Needed() {
		t.Fatalf("after the control plane: %+v %v", third, err)
	}
	// After the workers.
	deployment := objectOfKind(t, objects, "MachineDeployment")
	setField(t, deployment, "v1.37.1", "spec", "template", "spec", "version")
	setField(t, deployment, third.Workers[0].NewTemplate, "spec", "template", "spec", "infrastructureRef", "name")
	objects = append(objects, third.Workers[0].Template)
	fourth, err := planEditsOf(t, request, objects)
	if err != nil || len(fourth.Objects()) > 0 || len(fourth.Images()) > 0 {
		t.Fatalf("at the end: %+v %v", fourth, err)
	}
}

// Machines in memory have no image, so there are no notes on their templates.
func TestUpgradeInMemory(t *testing.T) {
	u, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1"}, upgradableCluster(t, func(r *creation.Request) { r.Provider = creation.ProviderMemory }))
	if err != nil {
		t.Fatal(err)
	}
	if len(u.Notes) > 0 || len(u.Workers) != 1 {
		t.Errorf("%d MachineDeployments, notes %q", len(u.Workers), u.Notes)
	}
	for _, edit := range u.AllEdits() {
		if !edit.Needed() || edit.Template != nil || edit.OldTemplate != edit.NewTemplate {
			t.Errorf("%s: %+v", edit.ObjectName(), edit)
		}
	}
}

// The golden file has every validation error.
func TestUpgradeRefusals(t *testing.T) {
	type objects = []*unstructured.Unstructured
	var out strings.Builder
	for _, test := range []struct {
		name    string
		request upgrade.Request
		change  func(list objects) objects
	}{
		{name: "downgrade", request: upgrade.Request{Version: "v1.36.2"}},
		{name: "skip", request: upgrade.Request{Version: "v1.38.0"}},
		{name: "major", request: upgrade.Request{Version: "v2.36.3"}},
		{name: "deleting", change: func(list objects) objects {
			now := metav1.Now()
			objectOfKind(t, list, "Cluster").SetDeletionTimestamp(&now)
			return list
		}},
		{name: "control plane deleting", change: func(list objects) objects {
			now := metav1.Now()
			objectOfKind(t, list, "KubeadmControlPlane").SetDeletionTimestamp(&now)
			return list
		}},
		{name: "topology", request: upgrade.Request{Version: "v1.37.1", Image: "a:b"}, change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "Cluster"), map[string]any{"classRef": map[string]any{"name": "quick"}, "version": "v1.36.3"}, "spec", "topology")
			return list
		}},
		{name: "paused", change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "Cluster"), true, "spec", "paused")
			return list
		}},
		{name: "control plane paused", change: func(list objects) objects {
			objectOfKind(t, list, "KubeadmControlPlane").SetAnnotations(map[string]string{clusterv1.PausedAnnotation: ""})
			return list
		}},
		{name: "no control plane", change: func(list objects) objects {
			unstructured.RemoveNestedField(objectOfKind(t, list, "Cluster").Object, "spec", "controlPlaneRef")
			return list
		}},
		{name: "control plane missing", change: func(list objects) objects {
			objectOfKind(t, list, "KubeadmControlPlane").SetName("other")
			return list
		}},
		{name: "not reported yet", change: func(list objects) objects {
			setConditions(objectOfKind(t, list, "KubeadmControlPlane"))
			return list
		}},
		{name: "not available", change: func(list objects) objects {
			setConditions(objectOfKind(t, list, "KubeadmControlPlane"), metav1.Condition{Type: "Available", Status: "Unknown", Reason: "InspectionFailed"})
			return list
		}},
		{name: "etcd unhealthy", change: func(list objects) objects {
			setConditions(objectOfKind(t, list, "KubeadmControlPlane"), metav1.Condition{Type: "Available", Status: "True", Reason: "Available"},
				metav1.Condition{Type: "EtcdClusterHealthy", Status: "False", Reason: "NotHealthy", Message: "* Machine demo-control-plane-a:\n  * member does not answer"})
			return list
		}},
		{name: "another upgrade", change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "Machine"), "v1.35.9", "spec", "version")
			return list
		}},
		{name: "no version", change: func(list objects) objects {
			unstructured.RemoveNestedField(objectOfKind(t, list, "KubeadmControlPlane").Object, "spec", "version")
			return list
		}},
		{name: "template missing", change: func(list objects) objects {
			objectOfKind(t, list, "DockerMachineTemplate").SetName("other")
			return list
		}},
		{name: "image by digest", change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "DockerMachineTemplate"), "kindest/node:v1.36.3@sha256:aaaa", nodeimages.TemplatePath...)
			return list
		}},
		{name: "image without version", change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "DockerMachineTemplate"), "registry:5000/node:latest", nodeimages.TemplatePath...)
			return list
		}},
		{name: "image without tag", change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "DockerMachineTemplate"), "registry:5000/node", nodeimages.TemplatePath...)
			return list
		}},
		{name: "named template missing", request: upgrade.Request{Version: "v1.37.1", ControlPlaneTemplate: "mine"}},
		{name: "named template of another version", request: upgrade.Request{Version: "v1.37.1", WorkersTemplate: "demo-workers-v1-36-3"}},
		{name: "image of another version", request: upgrade.Request{Version: "v1.37.1", Image: "kindest/node:v1.37.0@sha256:aaaa"}},
		{name: "image with its own versions", change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "DockerMachineTemplate"), "registry:5000/node:2.0.1", nodeimages.TemplatePath...)
			return list
		}},
		{name: "image for another provider", request: upgrade.Request{Version: "v1.37.1", Image: "a:b"}, change: func(list objects) objects { return withOtherProvider(t, list) }},
		{name: "workers paused", change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "MachineDeployment"), true, "spec", "paused")
			return list
		}},
		{name: "workers too old for the new control plane", request: upgrade.Request{Version: "v1.37.1", ControlPlaneOnly: true}, change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "MachineDeployment"), "v1.33.4", "spec", "template", "spec", "version")
			return list
		}},
		{name: "a machine too old for the new control plane", change: func(list objects) objects {
			return append(list, standaloneMachine("demo-old", "v1.33.4"))
		}},
		{name: "workers of a newer minor", request: upgrade.Request{Version: "v1.37.1", ControlPlaneOnly: true}, change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "MachineDeployment"), "v1.38.0", "spec", "template", "spec", "version")
			return list
		}},
		{name: "workers newer", change: func(list objects) objects {
			setField(t, objectOfKind(t, list, "MachineDeployment"), "v1.37.5", "spec", "template", "spec", "version")
			return list
		}},
	} {
		list := upgradableCluster(t, func(*creation.Request) {})
		if test.change != nil {
			list = test.change(list)
		}
		if test.request.Version == "" {
			test.request.Version = "v1.37.1"
		}
		_, err := planEditsOf(t, test.request, list)
		if err == nil {
			t.Errorf("%s: got no error", test.name)
			continue
		}
		fmt.Fprintf(&out, "%s:\n  %s\n", test.name, err)
	}
	for _, flags := range []upgradeFlags{
		{}, {request: upgrade.Request{Version: "1.37"}},
		{request: upgrade.Request{Version: "v1.37.1", ControlPlaneOnly: true, WorkersTemplate: "a"}}, {request: upgrade.Request{Version: "v1.37.1"}, output: formatJSON},
	} {
		err := flags.validate(flags.output != formatTable)
		if wrong := (*operations.UsageError)(nil); !errors.As(err, &wrong) {
			t.Errorf("%+v: got error %v, want a usage error", flags, err)
			continue
		}
		fmt.Fprintf(&out, "flags:\n  %s\n", err)
	}
	checkGolden(t, "upgrade/refusals.txt", out.String())
}

// A step is done when all machines have the new version and no old one is left.
func TestUpgradeSteps(t *testing.T) {
	objects := upgradableCluster(t, func(r *creation.Request) { r.ControlPlanes = 3 })
	controlPlane := objectOfKind(t, objects, "KubeadmControlPlane")
	objects = objects[:len(objects)-1]
	controlPlane.SetGeneration(2)
	machine := func(name, version string, available, deleting bool) *unstructured.Unstructured {
		m := &clusterv1.Machine{}
		m.Namespace, m.Name = "default", name
		m.Labels = map[string]string{clusterv1.ClusterNameLabel: "demo", clusterv1.MachineControlPlaneLabel: ""}
		m.Spec.ClusterName, m.Spec.Version = "demo", version
		if available {
			m.Status.Conditions = []metav1.Condition{{Type: "Available", Status: "True", Reason: "Available"}}
		}
		if deleting {
			now := metav1.Now()
			m.DeletionTimestamp = &now
		}
		return plan.LiveObject(clustertree.MachineKind, m)
	}
	var out strings.Builder
	look := func(state string, version string, observed, upToDate int64, list ...*unstructured.Unstructured) {
		setField(t, controlPlane, version, "spec", "version")
		setField(t, controlPlane, observed, "status", "observedGeneration")
		setField(t, controlPlane, int64(len(list)), "status", "replicas")
		setField(t, controlPlane, upToDate, "status", "upToDateReplicas")
		tree, err := clustertree.New(append(objects[:len(objects):len(objects)], list...), "demo")
		if err != nil {
			t.Fatal(err)
		}
		s := upgrade.ControlPlaneStep(tree, "v1.37.1")
		fmt.Fprintf(&out, "%s: done=%t %s\n", state, s.Done, s.Detail)
	}
	a, b, c := machine("a", "v1.36.3", true, false), machine("b", "v1.36.3", true, false), machine("c", "v1.36.3", true, false)
	na, nb, nc := machine("na", "v1.37.1", true, false), machine("nb", "v1.37.1", true, false), machine("nc", "v1.37.1", true, false)
	look("before", "v1.36.3", 1, 3, a, b, c)
	look("just edited, stale status", "v1.37.1", 1, 3, a, b, c)
	look("surge", "v1.37.1", 2, 1, a, b, c, machine("na", "v1.37.1", false, false))
	look("one replaced", "v1.37.1", 2, 1, na, b, c)
	look("the last one is deleted", "v1.37.1", 2, 3, na, nb, nc, machine("c", "v1.36.3", true, true))
	look("finished except for the status", "v1.37.1", 1, 3, na, nb, nc)
	look("done", "v1.37.1", 2, 3, na, nb, nc)
	look("one failed afterwards", "v1.37.1", 2, 3, na, nb)
	checkGolden(t, "upgrade/steps.txt", out.String())
}
