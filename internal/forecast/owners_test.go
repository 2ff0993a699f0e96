// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/engine"
)

const workersTemplate = "DockerMachineTemplate demo-workers-v1-36-8"

func (s *Simulator) byName() map[string]*unstructured.Unstructured {
	found := map[string]*unstructured.Unstructured{}
	for _, kind := range s.Store.Kinds() {
		for _, object := range s.Store.All(kind) {
			if object.GetNamespace() != "" {
				found[kind.Kind+" "+object.GetName()] = object
			}
		}
	}
	return found
}

func (s *Simulator) ownerGraph() map[string][]string {
	graph := map[string][]string{}
	for name, object := range s.byName() {
		for _, owner := range object.GetOwnerReferences() {
			graph[name] = append(graph[name], fmt.Sprintln(owner.APIVersion, owner.Kind, owner.Name, ptr.Deref(owner.Controller, false)))
		}
		slices.Sort(graph[name])
	}
	return graph
}

func (s *Simulator) changeOwners(t *testing.T, prefix string, change func(*unstructured.Unstructured)) {
	t.Helper()
	for name, object := range s.byName() {
		if strings.HasPrefix(name, prefix) {
			if _, err := s.Store.Modify(object, "restore", "", func(content map[string]any) { change(&unstructured.Unstructured{Object: content}) }); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func removeOwners(object *unstructured.Unstructured) { object.SetOwnerReferences(nil) }

func outdateOwners(object *unstructured.Unstructured) {
	owners := object.GetOwnerReferences()
	for i := range owners {
		owners[i].APIVersion = strings.Replace(owners[i].APIVersion, "v1beta2", "v1alpha4", 1)
	}
	object.SetOwnerReferences(owners)
}

func (s *Simulator) deleteNamed(t *testing.T, name string) {
	t.Helper()
	if err := s.Store.Delete(t.Context(), s.byName()[name].DeepCopy()); err != nil {
		t.Fatal(err)
	}
	if s.run(t); s.byName()[name] != nil {
		t.Fatalf("%s still exists", name)
	}
}

func TestOwnersComeBack(t *testing.T) {
	for name, start := range map[string]func(*testing.T) *Simulator{"demo": demoWithPool, "one": topologySimulator} {
		t.Run(name, func(t *testing.T) {
			s := start(t)
			want, before := s.ownerGraph(), len(s.Actions())
			for object := range s.byName() {
				if strings.Contains(object, "Template ") && len(want[object]) != 1 {
					t.Errorf("%s has the owners %q", object, want[object])
				}
			}
			for _, change := range []func(*unstructured.Unstructured){removeOwners, outdateOwners} {
				s.edit(t, "Cluster", "default", name, set(true, "paused"))
				s.changeOwners(t, "", change)
				s.edit(t, "Cluster", "default", name, set(false, "paused"))
				if diff := cmp.Diff(want, s.ownerGraph()); diff != "" {
					t.Errorf("owners (-before +after):\n%s", diff)
				}
			}
			if actions := s.machineActionsSince(before); len(actions) > 0 {
				t.Errorf("machines have changed: %q", actions)
			}
		})
	}
}

func TestOnlyKeysOfUsersOutliveTheCluster(t *testing.T) {
	s := demoSimulator(t)
	supplied := s.byName()["Secret demo-proxy"].DeepCopy()
	supplied.SetManagedFields(nil)
	supplied.SetOwnerReferences(nil)
	s.Store.Put(supplied)
	s.run(t)
	for _, prefix := range []string{"Secret demo-c", "Secret demo-etcd", "Secret demo-sa", "Secret demo-kubeconfig"} {
		s.changeOwners(t, prefix, removeOwners)
	}
	s.deleteNamed(t, "Cluster demo")
	left := slices.DeleteFunc(sortedNames(s.byName()), func(name string) bool { return strings.HasPrefix(name, "ClusterResourceSet ") })
	if !slices.Equal(left, []string{"Secret demo-proxy"}) {
		t.Errorf("left: %q", left)
	}
}

func TestTemplatesInUseOutliveACluster(t *testing.T) {
	const (
		core      = "{apiVersion: cluster.x-k8s.io/v1beta2, metadata: {name: other, namespace: default}, "
		named     = "kind: DockerMachineTemplate, name: demo-workers-v1-36-8}"
		reference = "infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, " + named
		paused    = core + "kind: Cluster, spec: {paused: true}}"
		workers   = core + "kind: MachineDeployment, spec: {clusterName: other, replicas: 0, selector: {}, template: {spec: " +
			"{clusterName: other, bootstrap: {dataSecretName: a}, " + reference + "}}}}"
		controlPlane = "{apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, metadata: {name: other, namespace: default}, " +
			"spec: {version: v1.36.8, machineTemplate: {spec: {" + reference + "}}}}"
		ofClass = "templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, "
		class   = core + "kind: ClusterClass, spec: {infrastructure: {" + ofClass + "kind: DockerClusterTemplate, name: a}}, controlPlane: {" +
			ofClass + "kind: OtherTemplate, name: a}, machineInfrastructure: {" + ofClass + named + "}}}}"
	)
	moving := strings.Replace(paused, "name: other", `name: other, annotations: {slipway.dev/move: "{}"}`, 1)
	for name, test := range map[string]struct {
		objects []string
		// owner becomes an owner at once, which also protects against a deletion in the foreground.
		owner string
		// late users are not reconciled before the deletion ends.
		late bool
	}{
		"paused Cluster":                 {objects: []string{paused, workers}, owner: "Cluster other"},
		"class":                          {objects: []string{class}, owner: "ClusterClass other"},
		"new class":                      {objects: []string{class}, late: true},
		"moving Cluster":                 {objects: []string{moving, workers}},
		"workers before a Cluster":       {objects: []string{strings.Replace(workers, "MachineDeployment", "MachineSet", 1)}},
		"control plane before a Cluster": {objects: []string{controlPlane}},
	} {
		t.Run(name, func(t *testing.T) {
			s := demoSimulator(t)
			if test.late {
				s.steppers = slices.DeleteFunc(s.steppers, func(stepper *engine.Stepper) bool { return strings.HasSuffix(stepper.Name(), "-owners") })
			}
			for _, object := range test.objects {
				s.forceApply(t, object)
			}
			s.run(t)
			owners := s.byName()[workersTemplate].GetOwnerReferences()
			if joined := slices.ContainsFunc(owners, func(owner metav1.OwnerReference) bool { return owner.Name == "other" }); joined != (test.owner != "") {
				t.Errorf("owners: %v", owners)
			}
			s.deleteNamed(t, "Cluster demo")
			if left := s.byName(); left[workersTemplate] == nil || left["KubeadmConfigTemplate demo-workers"] != nil {
				t.Fatalf("only the shared template must stay; left: %q", sortedNames(left))
			}
			if test.owner != "" {
				if s.deleteNamed(t, test.owner); s.byName()[workersTemplate] != nil {
					t.Error("the template outlives its last owner")
				}
			}
		})
	}
}
