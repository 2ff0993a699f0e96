// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// standaloneMachine returns a Machine without a MachineSet.
func standaloneMachine(name, version string) *unstructured.Unstructured {
	machine := &clusterv1.Machine{}
	machine.Namespace, machine.Name = "default", name
	machine.Labels = map[string]string{clusterv1.ClusterNameLabel: "demo"}
	machine.Spec.ClusterName, machine.Spec.Version = "demo", version
	return plan.LiveObject(clustertree.MachineKind, machine)
}

// afterUpgrade returns the objects after all edits.
func afterUpgrade(t *testing.T, u upgrade.Plan, objects []*unstructured.Unstructured) []*unstructured.Unstructured {
	t.Helper()
	for _, edit := range u.AllEdits() {
		if edit.Template != nil {
			objects = append(objects, edit.Template.DeepCopy())
		}
		mergeFields(objectOfKind(t, objects, edit.Kind.Kind).Object, edit.Patch())
	}
	return objects
}

func mergeFields(object, patch map[string]any) {
	for name, value := range patch {
		if fields, isObject := value.(map[string]any); isObject {
			mergeFields(object[name].(map[string]any), fields)
		} else {
			object[name] = value
		}
	}
}

// With another image, the same upgrade replaces the machines. The first template remains, because another cluster may
// use it.
func TestUpgradeWithAnotherImage(t *testing.T) {
	objects := upgradableCluster(t, func(*creation.Request) {})
	for _, step := range []struct{ image, template string }{
		{"registry.local/node:wrong", "demo-control-plane-v1-37-1"}, {"registry.local/node:right", "demo-control-plane-v1-37-1-2"},
		{"", "demo-control-plane-v1-37-1-2"}, {"registry.local/node:right", "demo-control-plane-v1-37-1-2"}, {"registry.local/node:wrong", "demo-control-plane-v1-37-1"},
	} {
		u, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1", Image: step.image}, objects)
		if err != nil {
			t.Fatalf("--image %q: %v", step.image, err)
		}
		objects = afterUpgrade(t, u, objects)
		controlPlane := objectOfKind(t, objects, "KubeadmControlPlane")
		template, _, _ := unstructured.NestedString(controlPlane.Object, "spec", "machineTemplate", "spec", "infrastructureRef", "name")
		if template != step.template {
			t.Errorf("--image %q: got template %s, want %s", step.image, template, step.template)
		}
		found, _ := templatesFrom(objects)(clustertree.DockerMachineTemplateKind.GroupKind(), template)
		if image, _, _ := unstructured.NestedString(found.Object, nodeimages.TemplatePath...); step.image != "" && image != step.image {
			t.Errorf("--image %q: got machines with %s", step.image, image)
		}
		// Templates are immutable.
		if old, _ := templatesFrom(objects)(clustertree.DockerMachineTemplateKind.GroupKind(), "demo-control-plane-v1-37-1"); upgrade.NodeImageOf(old, "") != "registry.local/node:wrong" {
			t.Errorf("--image %q changed the first template", step.image)
		}
	}
}

// An upgrade can use the template of another cluster. It then survives the deletion of that cluster.
func TestUpgradeSharesTemplates(t *testing.T) {
	objects := upgradableCluster(t, func(*creation.Request) {})
	objectOfKind(t, objects, "Cluster").SetUID("mine")
	first, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1"}, objects)
	if err != nil {
		t.Fatal(err)
	}
	owner := func(uid string) metav1.OwnerReference {
		return metav1.OwnerReference{APIVersion: "cluster.x-k8s.io/v1beta2", Kind: "Cluster", Name: uid, UID: types.UID(uid)}
	}
	for name, test := range map[string]struct {
		owners []metav1.OwnerReference
		want   int
	}{
		"of another cluster": {[]metav1.OwnerReference{owner("other")}, 2},
		"of no cluster":      {nil, 0},
		"of this cluster":    {first.ControlPlane.Template.GetOwnerReferences(), 0},
	} {
		existing := first.ControlPlane.Template.DeepCopy()
		existing.SetOwnerReferences(test.owners)
		u, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1"}, append(objects[:len(objects):len(objects)], existing))
		if err != nil {
			t.Fatal(err)
		}
		got := 0
		if u.ControlPlane.Template != nil {
			got = len(u.ControlPlane.Template.GetOwnerReferences())
		}
		if got != test.want || u.ControlPlane.NewTemplate != existing.GetName() {
			t.Errorf("%s: got %d owners of %s, want %d of %s", name, got, u.ControlPlane.NewTemplate, test.want, existing.GetName())
		}
	}
}

// Two MachineDeployments get different templates, even if the names would be equal.
func TestUpgradeNamesTemplatesUniquely(t *testing.T) {
	objects := upgradableCluster(t, func(*creation.Request) {})
	template, _ := templatesFrom(objects)(clustertree.DockerMachineTemplateKind.GroupKind(), "demo-workers-v1-36-3")
	other := template.DeepCopy()
	other.SetName("demo-workers-v1-36-2")
	setField(t, other, []any{map[string]any{"hostPath": "/data", "containerPath": "/data"}}, "spec", "template", "spec", "extraMounts")
	deployment := objectOfKind(t, objects, "MachineDeployment").DeepCopy()
	deployment.SetName("demo-others")
	setField(t, deployment, other.GetName(), "spec", "template", "spec", "infrastructureRef", "name")
	u, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1"}, append(objects, other, deployment))
	if err != nil {
		t.Fatal(err)
	}
	if a, b := u.Workers[0], u.Workers[1]; a.NewTemplate == b.NewTemplate || a.Template == nil || b.Template == nil {
		t.Errorf("%s uses %s, and %s uses %s", a.Name, a.NewTemplate, b.Name, b.NewTemplate)
	}
}

// Workers outside of MachineDeployments are listed at the start and at the end.
func TestUpgradeListsSkippedWorkers(t *testing.T) {
	lone := &clusterv1.MachineSet{}
	lone.Namespace, lone.Name = "default", "demo-lone"
	lone.Spec.ClusterName, lone.Spec.Template.Spec.Version = "demo", "v1.36.3"
	pool := &unstructured.Unstructured{}
	pool.SetGroupVersionKind(clustertree.MachinePoolKind.WithVersion("v1beta2"))
	pool.SetNamespace("default")
	pool.SetName("demo-pool")
	setField(t, pool, "demo", "spec", "clusterName")
	setField(t, pool, "v1.36.3", "spec", "template", "spec", "version")
	objects := append(upgradableCluster(t, func(*creation.Request) {}), plan.LiveObject(clustertree.MachineSetKind, lone), pool, standaloneMachine("demo-alone", "v1.36.3"), standaloneMachine("demo-new", "v1.37.1"))
	u, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1"}, objects)
	if err != nil {
		t.Fatal(err)
	}
	const want = ", except MachineSet demo-lone (v1.36.3), Machine demo-alone (v1.36.3), MachinePool demo-pool (v1.36.3)"
	if got := u.ExceptSkipped(); got != want {
		t.Errorf("got %q\nwant %q", got, want)
	}
	if len(u.Notes) != 3 || !strings.Contains(u.Notes[0], "is not upgraded: a MachineSet without a MachineDeployment") {
		t.Errorf("got notes %q", u.Notes)
	}
}

// The upgrade of a hosted control plane ends, whatever its provider reports.
func TestUpgradeHostedControlPlane(t *testing.T) {
	condition := func(kind, status string) map[string]any {
		return map[string]any{"conditions": []any{map[string]any{"type": kind, "status": status, "reason": "Told", "lastTransitionTime": "2026-11-26T11:00:00Z"}}}
	}
	for name, test := range map[string]struct {
		status map[string]any
		done   bool
	}{
		"the old version":                          {map[string]any{"version": "v1.36.3", "replicas": int64(3), "upToDateReplicas": int64(3)}, false},
		"the new version, as pods":                 {map[string]any{"version": "v1.37.1", "replicas": int64(3), "upToDateReplicas": int64(3)}, true},
		"the minor version only":                   {map[string]any{"version": "1.37"}, true},
		"an older minor version":                   {map[string]any{"version": "1.36"}, false},
		"with a suffix":                            {map[string]any{"version": "v1.37.2-eks-1a2b"}, true},
		"the new version, without the latest spec": {map[string]any{"version": "v1.37.1", "observedGeneration": int64(1)}, false},
		"one of two":                               {map[string]any{"versions": []any{map[string]any{"version": "v1.37.1"}, map[string]any{"version": "v1.36.3"}}}, false},
		"no version, but Ready":                    {condition("Ready", "True"), true},
		"no version, and not Ready":                {condition("Ready", "False"), false},
		"no version, but RollingOut":               {condition("RollingOut", "True"), false},
		"nothing":                                  {nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			objects := upgradableCluster(t, func(*creation.Request) {})
			objects = objects[:len(objects)-1] // its Machine
			hosted := objectOfKind(t, objects, "KubeadmControlPlane")
			hosted.SetKind("HostedControlPlane")
			hosted.SetGeneration(2)
			hosted.Object["spec"] = map[string]any{"version": "v1.36.3", "replicas": int64(3)}
			delete(hosted.Object, "status")
			setField(t, objectOfKind(t, objects, "Cluster"), "HostedControlPlane", "spec", "controlPlaneRef", "kind")
			u, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1"}, objects)
			if err != nil || !u.ControlPlane.Needed() || u.ControlPlane.Template != nil {
				t.Fatalf("%+v %v", u.ControlPlane, err)
			}
			setField(t, hosted, "v1.37.1", "spec", "version")
			if test.status != nil {
				hosted.Object["status"] = test.status
			}
			tree, err := clustertree.New(objects, "demo")
			if err != nil {
				t.Fatal(err)
			}
			if s := upgrade.ControlPlaneStep(tree, "v1.37.1"); s.Done != test.done || (!s.Done && s.Detail == "") {
				t.Errorf("got done=%t (%s), want %t", s.Done, fmt.Sprint(s.Title, ": ", s.Detail), test.done)
			}
		})
	}
}

// Problems of a machine that the upgrade replaces, such as a wrong image, do not end the wait.
func TestUpgradeIgnoresProblemsOfReplacedMachines(t *testing.T) {
	objects := upgradableCluster(t, func(*creation.Request) {})
	machine := objectOfKind(t, objects, "Machine")
	setField(t, machine, map[string]any{"apiGroup": clustertree.DockerMachineKind.Group, "kind": clustertree.DockerMachineKind.Kind, "name": "host"}, "spec", "infrastructureRef")
	host := &unstructured.Unstructured{}
	host.SetGroupVersionKind(clustertree.DockerMachineKind)
	host.SetNamespace("default")
	host.SetName("host")
	setConditions(host, metav1.Condition{Type: "ContainerProvisioned", Status: "False", Reason: "ImageNotAvailable", Message: "no such image"})
	objects = append(objects, host)
	for template, want := range map[string]int{"demo-control-plane-v1-36-3": 1, "demo-control-plane-wrong": 0} {
		host.SetAnnotations(map[string]string{clusterv1.TemplateClonedFromNameAnnotation: template})
		tree, err := clustertree.New(objects, "demo")
		if err != nil {
			t.Fatal(err)
		}
		mend := 0
		for _, found := range diagnosis.ControlPlaneProblems(upgrade.WithoutReplacedMachines(tree)) {
			if found.NeedsAction {
				mend++
			}
		}
		if mend != want {
			t.Errorf("a machine of template %s: got %d problems that need action, want %d", template, mend, want)
		}
	}
}
