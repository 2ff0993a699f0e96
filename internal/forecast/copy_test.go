// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// A Node that exists before its Machine refers to it belongs to that Machine, and so does its etcd
// member.
func TestExistingNodeIsAdopted(t *testing.T) {
	s := newSimulator(t)
	c := &workloadCluster{simulator: s, store: s.Store, initialized: true, hosts: map[string]*host{}, members: etcdMembers{failures: map[string]string{}}}
	joining := host{name: "m-1", providerID: "simulated:////m-1", version: "v1.36.3", controlPlane: true}
	if err := c.join(joining, ""); err != nil {
		t.Fatal(err)
	}
	c.hosts = map[string]*host{} // as after a copy from the Machines' statuses
	for range 2 {
		if err := c.join(joining, ""); err != nil {
			t.Fatal(err)
		}
	}
	if node := s.Store.Find(nodeKind.GroupKind(), client.ObjectKey{Name: "m-1"}); node == nil || !isNodeReady(node) {
		t.Errorf("the Node does not become Ready: %v", node)
	}
	if len(c.members.Members) != 1 {
		t.Errorf("%d etcd members for one Machine", len(c.members.Members))
	}
}

// The notes mention hooks of others, but not the hooks of Slipway's own providers.
func TestHookNotes(t *testing.T) {
	s := newSimulator(t)
	const own, other = clusterv1.PreTerminateDeleteHookAnnotationPrefix + "/slipway-docker", clusterv1.PreTerminateDeleteHookAnnotationPrefix + "/backup"
	machine := &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "m", Finalizers: []string{"a/a"}}, Spec: clusterv1.MachineSpec{ClusterName: "demo"},
	}
	machine.Annotations = map[string]string{own: "", other: ""}
	if err := s.Store.Create(t.Context(), machine); err != nil {
		t.Fatal(err)
	}
	machine.DeletionTimestamp = &metav1.Time{}
	machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.DeletingCondition, Status: metav1.ConditionTrue, Reason: clusterv1.WaitingForPreTerminateHookReason}}
	if err := s.releaseHooks(machine); err != nil {
		t.Fatal(err)
	}
	if len(s.Notes) != 1 || !strings.Contains(s.Notes[0], other) {
		t.Errorf("notes: %q", s.Notes)
	}
	remaining := s.Store.Find(clusterv1.GroupVersion.WithKind("Machine").GroupKind(), client.ObjectKeyFromObject(machine))
	if remaining == nil || len(remaining.GetAnnotations()) != 0 {
		t.Errorf("hooks remain: %v", remaining)
	}
}
