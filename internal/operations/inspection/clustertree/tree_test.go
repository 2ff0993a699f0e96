// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
)

// Two clusters share a namespace. RackMachine demo-a belongs to a Machine, RackMachine demo-old to none.
const objectsText = `
{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: demo}, spec: {infrastructureRef: {apiGroup: rack.example.com, kind: RackCluster, name: demo}}}
---
{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: other}}
---
{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, metadata: {name: demo-workers, uid: d}, spec: {clusterName: demo}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineSet
metadata: {name: demo-workers-x, uid: s, ownerReferences: [{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, name: demo-workers, uid: d, controller: true}]}
spec: {clusterName: demo}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: demo-a, ownerReferences: [{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet, name: demo-workers-x, uid: s, controller: true}]}
spec: {clusterName: demo, infrastructureRef: {apiGroup: rack.example.com, kind: RackMachine, name: demo-a}}
---
{apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, metadata: {name: other-a}, spec: {clusterName: other}}
---
{apiVersion: rack.example.com/v1, kind: RackCluster, metadata: {name: demo}}
---
{apiVersion: rack.example.com/v1, kind: RackMachine, metadata: {name: demo-a, labels: {cluster.x-k8s.io/cluster-name: demo}}}
---
{apiVersion: rack.example.com/v1, kind: RackMachine, metadata: {name: demo-old, labels: {cluster.x-k8s.io/cluster-name: demo}}}
---
{apiVersion: rack.example.com/v1, kind: RackMachineTemplate, metadata: {name: demo, labels: {cluster.x-k8s.io/cluster-name: demo}}}
`

func newTree(t *testing.T, name string) Tree {
	t.Helper()
	content, err := manifest.Read([]byte(objectsText))
	if err != nil {
		t.Fatal(err)
	}
	var objects []*unstructured.Unstructured
	for _, object := range content.Objects {
		objects = append(objects, object.Unstructured)
	}
	tree, err := New(objects, name)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

func TestNew(t *testing.T) {
	for name, want := range map[string]string{
		"demo":    "Cluster/demo Machine/demo-a MachineDeployment/demo-workers MachineSet/demo-workers-x RackCluster/demo RackMachine/demo-a RackMachine/demo-old",
		"other":   "Cluster/other Machine/other-a",
		"missing": "",
	} {
		var names []string
		for _, object := range newTree(t, name).Objects() {
			names = append(names, object.String())
		}
		slices.Sort(names)
		if diff := cmp.Diff(want, strings.Join(names, " ")); diff != "" {
			t.Errorf("objects of %s (-want +got):\n%s", name, diff)
		}
	}
}

func TestRelations(t *testing.T) {
	tree := newTree(t, "demo")
	if got := tree.InfraMachines["demo-a"]; got == nil || got.GetName() != "demo-a" {
		t.Errorf("infrastructure of Machine demo-a: %v", got)
	}
	if len(tree.Others) != 1 || tree.Others[0].GetName() != "demo-old" {
		t.Errorf("objects without a reference: %v", tree.Others)
	}
	if got := tree.MachinesOfDeployment(&tree.MachineDeployments[0]); len(got) != 1 || got[0].Name != "demo-a" {
		t.Errorf("Machines of the MachineDeployment: %v", got)
	}
	if got := tree.ControllerOf(&tree.Machines[0]); got == nil || got.String() != "MachineSet/demo-workers-x" {
		t.Errorf("controller of the Machine: %v", got)
	}
	if got := OfMachine(tree.Machines[0]).Content(); got["kind"] != "Machine" || got["apiVersion"] != "cluster.x-k8s.io/v1beta2" {
		t.Errorf("content of the Machine: %v", got)
	}
}

// The condition of a ClusterResourceSet summarizes all selected Clusters. A tree has only the part of its Cluster.
func TestResourceSetOfSeveralClusters(t *testing.T) {
	applied := true
	reference := addonsv1.ResourceRef{Kind: "ConfigMap", Name: "default-network"}
	at := metav1.NewTime(time.Unix(1000, 0))
	set := addonsv1.ClusterResourceSet{}
	set.Name, set.Spec.Resources = "default-network", []addonsv1.ResourceRef{reference}
	set.Status.Conditions = []metav1.Condition{{
		Type: addonsv1.ResourcesAppliedCondition, Status: metav1.ConditionFalse, Reason: addonsv1.NotAppliedReason,
		Message: "not applied yet to Cluster demo (ConfigMap default-network: the API (of demo) is silent), Cluster other (ConfigMap default-network: refused)",
	}}
	binding := func(annotation string, resources ...addonsv1.ResourceBinding) *addonsv1.ClusterResourceSetBinding {
		return &addonsv1.ClusterResourceSetBinding{
			ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{addonsv1.NotAppliedAnnotation: annotation}},
			Spec:       addonsv1.ClusterResourceSetBindingSpec{Bindings: []addonsv1.ResourceSetBinding{{ClusterResourceSetName: set.Name, Resources: resources}}},
		}
	}
	const causes = `{"default-network/ConfigMap/default-network":{"cause":"the API (of demo) is silent"},"x/Secret/y":{"cause":"z"}}`
	for name, test := range map[string]struct {
		binding *addonsv1.ClusterResourceSetBinding
		status  metav1.ConditionStatus
		message string
	}{
		"applied":              {binding("", addonsv1.ResourceBinding{ResourceRef: reference, Applied: &applied, LastAppliedTime: at}), metav1.ConditionTrue, ""},
		"not applied":          {binding(causes), metav1.ConditionFalse, "0 of 1 resource applied to Cluster demo: ConfigMap/default-network: the API (of demo) is silent"},
		"no binding":           {nil, metav1.ConditionFalse, "0 of 1 resource applied to Cluster demo"},
		"unreadable causes":    {binding("{"), metav1.ConditionFalse, "0 of 1 resource applied to Cluster demo"},
		"applied by other set": {binding("", addonsv1.ResourceBinding{ResourceRef: addonsv1.ResourceRef{Kind: "Secret", Name: "y"}, Applied: &applied}), metav1.ConditionFalse, "0 of 1 resource applied to Cluster demo"},
	} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}
		got := Tree{Cluster: cluster, ResourceSetBinding: test.binding}.forCluster(set).Status.Conditions[0]
		if got.Status != test.status || got.Message != test.message {
			t.Errorf("%s: got %s %q, want %s %q", name, got.Status, got.Message, test.status, test.message)
		}
	}
}
