// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"slices"
	"sort"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

// maxSinceSeen returns the highest value of a field since the state that the acting process has seen.
func (inv *invariants) maxSinceSeen(kind string, key types.NamespacedName, field ...string) int64 {
	most := int64(0)
	group := clusterv1.GroupVersion.WithKind(kind).GroupKind()
	if kind == controlplanev1.KubeadmControlPlaneKind {
		group = controlplanev1.GroupVersion.WithKind(kind).GroupKind()
	}
	for _, state := range inv.sim.statesSince(group, key, inv.sim.actor.changesSeen[group]) {
		if state != nil {
			value, _, _ := unstructured.NestedInt64(state.Object, field...)
			most = max(most, value)
		}
	}
	return most
}

// checkMachineCount checks that no owner has more Machines than replicas and surge. Controller
// references count, not labels.
func (inv *invariants) checkMachineCount(created *unstructured.Unstructured) {
	owner := metav1.GetControllerOf(created)
	if owner == nil {
		return
	}
	owned := inv.machines(func(m *clusterv1.Machine) bool {
		return metav1.GetControllerOf(m) != nil && metav1.GetControllerOf(m).UID == owner.UID
	})
	count := int64(len(owned))
	key := types.NamespacedName{Namespace: created.GetNamespace(), Name: owner.Name}
	limit := inv.maxSinceSeen(owner.Kind, key, "spec", "replicas")
	if owner.Kind == poolKind.Kind {
		limit++ // the surge of its provider
		// The provider counts hosts, and a user's finalizer can keep a Machine whose host is gone.
		for _, m := range owned {
			if m.DeletionTimestamp != nil && inv.sim.find(infraMachineKind, m.Name) == nil {
				count--
			}
		}
	}
	if owner.Kind == controlplanev1.KubeadmControlPlaneKind {
		limit++ // maxSurge
		if !slices.ContainsFunc(owned, func(m *clusterv1.Machine) bool {
			return m.UID != created.GetUID() && (m.DeletionTimestamp == nil || !m.Status.NodeRef.IsDefined())
		}) {
			limit = max(limit, count) // all serving Machines are terminating and wait for a successor
		}
	}
	if count > limit {
		inv.sim.reportViolation(invariantMaxMachines, "%s %s has %d Machines, and may have %d", owner.Kind, owner.Name, count, limit)
	}
	set := inv.sim.find(clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind), owner.Name)
	if set == nil || metav1.GetControllerOf(set) == nil {
		return
	}
	deployment := metav1.GetControllerOf(set)
	count = int64(len(inv.machinesOfDeployment(deployment.UID)))
	limit = inv.maxSinceSeen(deployment.Kind, types.NamespacedName{Namespace: created.GetNamespace(), Name: deployment.Name}, "spec", "replicas") + 1
	if count > limit {
		inv.sim.reportViolation(invariantMaxMachines, "%s %s has %d Machines, and may have %d", deployment.Kind, deployment.Name, count, limit)
	}
}

// machines returns the Machines in the management cluster that match.
func (inv *invariants) machines(which func(*clusterv1.Machine) bool) []*clusterv1.Machine {
	var all []*clusterv1.Machine
	for _, object := range inv.sim.store.All(machineKind.GroupKind()) {
		if machine, ok := inv.sim.store.Typed(object).(*clusterv1.Machine); ok && which(machine) {
			all = append(all, machine)
		}
	}
	return all
}

// machinesOfDeployment returns the Machines of all MachineSets of a MachineDeployment.
func (inv *invariants) machinesOfDeployment(deployment types.UID) []*clusterv1.Machine {
	sets := map[types.UID]bool{}
	for _, set := range inv.sim.store.All(clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind).GroupKind()) {
		if owner := metav1.GetControllerOf(set); owner != nil && owner.UID == deployment {
			sets[set.GetUID()] = true
		}
	}
	return inv.machines(func(m *clusterv1.Machine) bool {
		return metav1.GetControllerOf(m) != nil && sets[metav1.GetControllerOf(m).UID]
	})
}

// checkOneSetPerTemplate checks that no two MachineSets of a MachineDeployment have the same template.
func (inv *invariants) checkOneSetPerTemplate(created *unstructured.Unstructured) {
	owner := metav1.GetControllerOf(created)
	for _, other := range inv.sim.store.All(created.GroupVersionKind().GroupKind()) {
		controller := metav1.GetControllerOf(other)
		if owner == nil || controller == nil || other.GetUID() == created.GetUID() || controller.UID != owner.UID || other.GetDeletionTimestamp() != nil {
			continue
		}
		if rollout := inplace.RolloutOf(other); rollout.Mixed && !rollout.Delegated {
			continue // it took the template, and gave up the update of its Machines
		}
		if _, rotated := other.GetAnnotations()[clusterv1.OutdatedAuthoritiesAnnotation]; sameTemplate(created, other) && !rotated {
			inv.sim.reportViolation(invariantOneSetPerTemplate, "%s and %s have the same template", kindAndName(created), kindAndName(other))
		}
	}
}

func sameTemplate(a, b *unstructured.Unstructured) bool {
	left, _, _ := unstructured.NestedFieldNoCopy(a.Object, "spec", "template", "spec")
	right, _, _ := unstructured.NestedFieldNoCopy(b.Object, "spec", "template", "spec")
	return equality.Semantic.DeepEqual(left, right)
}

// checkDeleteAnnotation checks that Machines with the delete annotation are deleted before others of
// their MachineSet.
func (inv *invariants) checkDeleteAnnotation(deleted *clusterv1.Machine, owner *metav1.OwnerReference) {
	if _, marked := deleted.Annotations[clusterv1.DeleteMachineAnnotation]; marked || inv.sim.instanceOfMachine(deleted.Name) == nil {
		return
	}
	if remediationRequested(deleted) {
		return
	}
	cache := inv.sim.actor.process.cache
	for _, other := range inv.machines(func(m *clusterv1.Machine) bool { return metav1.IsControlledBy(m, &metav1.ObjectMeta{UID: owner.UID}) }) {
		cached := cache.Find(machineKind.GroupKind(), client.ObjectKeyFromObject(other))
		if other.DeletionTimestamp != nil || cached == nil || cached.GetAnnotations()[clusterv1.DeleteMachineAnnotation] == "" {
			continue
		}
		inv.sim.reportViolation(invariantDeleteAnnotation, "Machine %s is deleted before %s, which has the delete annotation", deleted.Name, other.Name)
	}
}

// remediationRequested reports whether a health check or a user requested the replacement of a Machine.
func remediationRequested(machine *clusterv1.Machine) bool {
	return slices.ContainsFunc(machine.Status.Conditions, func(c metav1.Condition) bool {
		return c.Type == clusterv1.OwnerRemediatedCondition
	})
}

// checkAvailable checks that a deletion leaves as many Machines available as spec.replicas.
func (inv *invariants) checkAvailable(deleted *clusterv1.Machine, set *metav1.OwnerReference) {
	owner := inv.sim.find(clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind), set.Name)
	if owner == nil || metav1.GetControllerOf(owner) == nil || remediationRequested(deleted) {
		return
	}
	if _, marked := deleted.Annotations[clusterv1.DeleteMachineAnnotation]; marked {
		return // the user wants this Machine deleted, whatever the state of the others
	}
	if i := inv.sim.instanceOfMachine(deleted.Name); i == nil || !i.registered || !i.running || inv.sim.now.Sub(i.restartedAt) < gracePeriod || inv.maybeNotCounted(deleted, owner) {
		return // it is not serving, or its controllers may not have seen that it is
	}
	deployment := inv.sim.find(clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind), metav1.GetControllerOf(owner).Name)
	if deployment == nil || deployment.GetDeletionTimestamp() != nil {
		return
	}
	desired := int64(1 << 30)
	group := deployment.GroupVersionKind().GroupKind()
	for _, state := range inv.sim.statesSince(group, client.ObjectKeyFromObject(deployment), min(inv.sim.actor.changesSeen[group], inv.changesWhenScaled(owner, group))) {
		if state != nil {
			replicas, _, _ := unstructured.NestedInt64(state.Object, "spec", "replicas")
			unavailable, _, _ := unstructured.NestedInt64(state.Object, maxUnavailableField...)
			if inplace.RecordOf(deleted).Damaged {
				unavailable = max(unavailable, 1) // it still is the one Machine that an update may make unavailable
			}
			desired = min(desired, replicas-unavailable)
		}
	}
	available := int64(0)
	for _, other := range inv.machinesOfDeployment(deployment.GetUID()) {
		if other.UID != deleted.UID && (other.DeletionTimestamp == nil || inv.deletedByUser[other.UID]) && inv.recentlyReady(other) {
			available++
		}
	}
	if available < desired {
		inv.sim.reportViolation(invariantMinAvailable, "Machine %s is deleted, which leaves %d of %d available", deleted.Name, available, desired)
	}
}

// changesWhenScaled returns how many changes of a kind preceded the last scaling of a MachineSet. The
// MachineSet may follow later, when spec.replicas of its owner has changed again.
func (inv *invariants) changesWhenScaled(set *unstructured.Unstructured, kind schema.GroupKind) int {
	changes := inv.sim.history[kind]
	for _, change := range inv.sim.history[set.GroupVersionKind().GroupKind()] {
		if change.object != nil && change.object.GetUID() == set.GetUID() && change.object.GetGeneration() == set.GetGeneration() {
			return sort.Search(len(changes), func(i int) bool { return changes[i].at.After(change.at) })
		}
	}
	return len(changes)
}

// maybeNotCounted reports whether the MachineSet may not have counted a Machine as available yet.
// Rollouts use that count.
func (inv *invariants) maybeNotCounted(machine *clusterv1.Machine, set *unstructured.Unstructured) bool {
	counted, _, _ := unstructured.NestedInt64(set.Object, "status", "availableReplicas")
	since := inv.sim.instanceOfMachine(machine.Name).registeredAt
	if inv.sim.pair != nil && since.Before(inv.sim.startedAt) {
		return false // the source has counted it, whatever the target reports
	}
	earlier := int64(0)
	for _, other := range inv.sim.store.All(machineKind.GroupKind()) {
		controller := metav1.GetControllerOf(other)
		if i := inv.sim.instanceOfMachine(other.GetName()); controller != nil && controller.UID == set.GetUID() && i != nil && i.registered && i.registeredAt.Before(since) {
			earlier++
		}
	}
	return earlier >= counted
}

// recentlyReady reports whether a Machine has a running Node, or had one within the grace period.
func (inv *invariants) recentlyReady(machine *clusterv1.Machine) bool {
	i := inv.sim.instanceOfMachine(machine.Name)
	return i != nil && i.registered && (i.running || inv.sim.now.Sub(i.stoppedAt) < gracePeriod)
}
