// SPDX-License-Identifier: Apache-2.0

package core

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// rotatesPoolMachine reports whether a rotation of the authorities replaces a Machine of the pool. It deletes the Machine without
// owning it, because the contract has no other way to request a new host.
func (inv *Invariants) rotatesPoolMachine(machine metav1.Object) bool {
	_, marked := machine.GetAnnotations()[clusterv1.OutdatedAuthoritiesAnnotation]
	return marked && inPool(machine) && inv.sim.Actor.Kind == ClusterKind.Kind
}

// checkPoolAvailable checks that a deletion leaves as many Machines of the pool available as spec.replicas. A rotation may
// leave one less, because it cannot request an extra host.
func (inv *Invariants) checkPoolAvailable(deleted *clusterv1.Machine) {
	sim := inv.sim
	pool := sim.Find(poolKind, poolName)
	if pool == nil || pool.GetDeletionTimestamp() != nil || remediationRequested(deleted) {
		return
	}
	seen := sim.ObservedByActor(MachineKind.GroupKind(), client.ObjectKeyFromObject(deleted))
	if seen == nil || !inv.recentlyReady(deleted) {
		return
	}
	if status, _ := Condition(seen, clusterv1.AvailableCondition); status != "True" {
		return // its controller has not seen it serve
	}
	desired, _, _ := unstructured.NestedInt64(pool.Object, "spec", "replicas")
	for _, state := range sim.StatesSince(poolKind.GroupKind(), client.ObjectKeyFromObject(pool), sim.Actor.ChangesSeen[poolKind.GroupKind()]) {
		if state != nil {
			replicas, _, _ := unstructured.NestedInt64(state.Object, "spec", "replicas")
			desired = min(desired, replicas)
		}
	}
	if inv.rotatesPoolMachine(deleted) {
		desired--
	}
	available := inv.Machines(func(m *clusterv1.Machine) bool {
		return inPool(m) && m.UID != deleted.UID && (m.DeletionTimestamp == nil || inv.deletedByUser[m.UID]) && inv.recentlyReady(m)
	})
	if int64(len(available)) < desired {
		sim.ReportViolation(InvariantMinAvailable, "Machine %s is deleted, which leaves %d available in a pool that needs %d", deleted.Name, len(available), desired)
	}
}
