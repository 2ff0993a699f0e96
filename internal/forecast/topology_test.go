// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/controllers/machinehealthcheck"
)

// topologySimulator returns a settled cluster of a ClusterClass.
func topologySimulator(t *testing.T) *Simulator {
	t.Helper()
	s := newSimulatorWith(t, Options{Controllers: append([]Controller{
		newController(clusterclass.Controller()), newController(clustertopology.Controller()), newController(machinehealthcheck.Controller()),
	}, shippedControllers()...)})
	for _, object := range readManifests(t, "../model/topology/testdata/class.yaml") {
		object.SetUID("") // the API server sets it
		useFastKeys(object)
		if err := s.Apply(object, "kubectl", false); err != nil {
			t.Fatal(err)
		}
	}
	s.run(t)
	return s
}

// edit changes an object as a user does with kubectl edit, and lets the controllers act.
func (s *Simulator) edit(t *testing.T, kind, namespace, name string, change func(spec map[string]any)) {
	t.Helper()
	object := s.Store.Find(schema.GroupKind{Group: "cluster.x-k8s.io", Kind: kind}, client.ObjectKey{Namespace: namespace, Name: name})
	if object == nil {
		t.Fatalf("%s %s/%s does not exist", kind, namespace, name)
	}
	if _, err := s.Store.Modify(object, "kubectl-edit", "", func(content map[string]any) { change(content["spec"].(map[string]any)) }); err != nil {
		t.Fatal(err)
	}
	s.run(t)
}

// topologyCondition returns the condition TopologyReconciled of the cluster, as "status reason: message".
func (s *Simulator) topologyCondition(t *testing.T) string {
	t.Helper()
	cluster := s.Store.Find(schema.GroupKind{Group: "cluster.x-k8s.io", Kind: "Cluster"}, client.ObjectKey{Namespace: "default", Name: "one"})
	list, _, _ := unstructured.NestedSlice(cluster.Object, "status", "conditions")
	for _, item := range list {
		if condition := item.(map[string]any); condition["type"] == "TopologyReconciled" {
			message, _ := condition["message"].(string)
			return condition["status"].(string) + " " + condition["reason"].(string) + ": " + message
		}
	}
	return ""
}

func set(value any, path ...string) func(map[string]any) {
	return func(spec map[string]any) {
		if err := unstructured.SetNestedField(spec, value, path...); err != nil {
			panic(err)
		}
	}
}

func TestClusterOfClass(t *testing.T) {
	s := topologySimulator(t)
	controlPlane := s.Store.All(schema.GroupKind{Group: "controlplane.cluster.x-k8s.io", Kind: "KubeadmControlPlane"})[0].GetName()
	if got := s.topologyCondition(t); got != "True ReconcileSucceeded: " {
		t.Fatalf("TopologyReconciled is %q", got)
	}
	if summary := s.summary(t, "Cluster default/one"); !strings.Contains(summary.Text, "Available") {
		t.Errorf("cluster: %+v", summary)
	}
	for _, test := range []struct {
		name string
		edit func()
		// machines are parts of the names of replaced or created machines; none means that no machine changes.
		machines  []string
		condition string
	}{
		{"labels of the class", func() {
			s.edit(t, "ClusterClass", "classes", "small", set(map[string]any{"tier": "changed"}, "controlPlane", "metadata", "labels"))
		}, nil, "True ReconcileSucceeded"},
		{"an availability gate of the class", func() {
			s.edit(t, "ClusterClass", "classes", "small", set([]any{map[string]any{"conditionType": "Approved"}}, "availabilityGates"))
			if text := s.summary(t, "Cluster default/one").Text; !strings.Contains(text, "Approved") {
				t.Errorf("the gate has no effect: %s", text)
			}
		}, nil, "True ReconcileSucceeded"},
		{"an override of one MachineDeployment", func() {
			s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
				deployments, _, _ := unstructured.NestedSlice(spec, "topology", "workers", "machineDeployments")
				deployments[0].(map[string]any)["variables"] = map[string]any{"overrides": []any{map[string]any{"name": "image", "value": "other"}}}
				set(deployments, "topology", "workers", "machineDeployments")(spec)
			})
		}, []string{"one-a-"}, "True ReconcileSucceeded"},
		{"an invalid value", func() {
			s.edit(t, "Cluster", "default", "one", set([]any{map[string]any{"name": "image", "value": int64(5)}}, "topology", "variables"))
		}, nil, `False ReconcileFailed: variables of ClusterClass small: image: must be of type string`},
		{"a valid value again", func() {
			s.edit(t, "Cluster", "default", "one", set([]any{map[string]any{"name": "registry", "value": "registry.example.com"}}, "topology", "variables"))
		}, nil, "True ReconcileSucceeded"},
		{"more workers", func() {
			s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
				deployments, _, _ := unstructured.NestedSlice(spec, "topology", "workers", "machineDeployments")
				deployments[0].(map[string]any)["replicas"] = int64(3)
				set(deployments, "topology", "workers", "machineDeployments")(spec)
			})
		}, []string{"one-a-"}, "True ReconcileSucceeded"},
		{"no number of machines any more", func() {
			s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
				unstructured.RemoveNestedField(spec, "topology", "controlPlane", "replicas")
				deployments, _, _ := unstructured.NestedSlice(spec, "topology", "workers", "machineDeployments")
				delete(deployments[0].(map[string]any), "replicas")
				set(deployments, "topology", "workers", "machineDeployments")(spec)
			})
		}, nil, "True ReconcileSucceeded"},
		{"a number of machines again", func() {
			s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
				deployments, _, _ := unstructured.NestedSlice(spec, "topology", "workers", "machineDeployments")
				deployments[0].(map[string]any)["replicas"] = int64(2)
				set(deployments, "topology", "workers", "machineDeployments")(spec)
			})
		}, []string{"one-a-"}, "True ReconcileSucceeded"},
		{"a new patch release", func() {
			s.edit(t, "Cluster", "default", "one", set("v1.37.4", "topology", "version"))
		}, []string{"one-a-", "one-b-", controlPlane}, "True ReconcileSucceeded"},
		{"a downgrade", func() {
			s.edit(t, "Cluster", "default", "one", set("v1.37.3", "topology", "version"))
		}, nil, "False ReconcileFailed: spec.topology.version is v1.37.3, but the control plane has v1.37.4"},
		{"a skipped minor version", func() {
			s.edit(t, "Cluster", "default", "one", set("v1.39.0", "topology", "version"))
		}, nil, "False ReconcileFailed: the control plane cannot skip Kubernetes v1.38"},
		{"the skipped version in the class", func() {
			s.edit(t, "ClusterClass", "classes", "small", set([]any{"v1.38.1"}, "kubernetesVersions"))
		}, []string{"one-a-", "one-b-", controlPlane}, "True ReconcileSucceeded"},
	} {
		t.Run(test.name, func(t *testing.T) {
			before := len(s.Actions())
			test.edit()
			if got := s.topologyCondition(t); !strings.HasPrefix(got, test.condition) {
				t.Errorf("TopologyReconciled is %q, want %q", got, test.condition)
			}
			lines := strings.Join(s.machineActionsSince(before), "\n")
			for _, part := range []string{"one-a-", "one-b-", controlPlane} {
				want := false
				for _, machine := range test.machines {
					want = want || machine == part
				}
				if strings.Contains(lines, part) != want {
					t.Errorf("machines %s* changed: %t, want %t\n%s", part, !want, want, lines)
				}
			}
		})
	}
}
