// SPDX-License-Identifier: Apache-2.0

package core

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

// longestCollection is the time until the garbage collector acts at the latest.
const longestCollection = 3 * time.Second

func (sim *Simulation) scheduleGarbageCollection() {
	if sim.garbageCollectionScheduled {
		return
	}
	sim.garbageCollectionScheduled = true
	sim.After(sim.RandomDuration(100*time.Millisecond, longestCollection), func() {
		sim.garbageCollectionScheduled = false
		sim.collectGarbage()
	})
}

// collectGarbage deletes objects whose owners are all gone, and handles owners that are deleted with
// the propagation policies Orphan and Foreground.
func (sim *Simulation) collectGarbage() {
	living := map[types.UID]bool{}
	dependents := map[types.UID][]*unstructured.Unstructured{}
	var all []*unstructured.Unstructured
	for _, kind := range sim.Store.Kinds() {
		for _, object := range sim.Store.All(kind) {
			all = append(all, object)
			living[object.GetUID()] = true
			for _, owner := range object.GetOwnerReferences() {
				dependents[owner.UID] = append(dependents[owner.UID], object)
			}
		}
	}
	for _, object := range all {
		owners := object.GetOwnerReferences()
		owned := slices.ContainsFunc(owners, func(owner metav1.OwnerReference) bool { return living[owner.UID] })
		switch {
		case object.GetDeletionTimestamp() == nil && len(owners) > 0 && !owned:
			sim.Logf("garbage collector: deletes %s", KindAndName(object))
			sim.DeleteObject(object)
		case object.GetDeletionTimestamp() == nil:
		case slices.Contains(object.GetFinalizers(), metav1.FinalizerOrphanDependents):
			sim.orphanDependents(object, dependents[object.GetUID()])
		case slices.Contains(object.GetFinalizers(), metav1.FinalizerDeleteDependents):
			sim.deleteDependents(object, dependents[object.GetUID()])
		}
	}
}

// orphanDependents removes the owner references of the dependents one by one, then the finalizer of the
// owner.
func (sim *Simulation) orphanDependents(owner *unstructured.Unstructured, dependents []*unstructured.Unstructured) {
	sim.Logf("garbage collector: orphans the dependents of %s", KindAndName(owner))
	longest := time.Duration(0)
	for _, dependent := range dependents {
		pause := sim.RandomDuration(time.Millisecond, 100*time.Millisecond)
		longest = max(longest, pause)
		sim.After(pause, func() {
			sim.editAsGarbageCollector(dependent, func(content *unstructured.Unstructured) {
				SetOwnerReferences(content, slices.DeleteFunc(content.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == owner.GetUID() }))
			})
		})
	}
	sim.After(longest+time.Millisecond, func() { sim.removeGarbageCollectorFinalizer(owner, metav1.FinalizerOrphanDependents) })
}

// deleteDependents deletes the dependents of an owner, which stays until no
// dependent blocks its deletion.
func (sim *Simulation) deleteDependents(owner *unstructured.Unstructured, dependents []*unstructured.Unstructured) {
	blocked := false
	for _, dependent := range dependents {
		references := dependent.GetOwnerReferences()
		if slices.ContainsFunc(references, func(r metav1.OwnerReference) bool {
			return r.UID == owner.GetUID() && r.BlockOwnerDeletion != nil && *r.BlockOwnerDeletion
		}) {
			blocked = true
		}
		if dependent.GetDeletionTimestamp() == nil && len(references) == 1 {
			sim.Logf("garbage collector: deletes %s before %s", KindAndName(dependent), KindAndName(owner))
			sim.DeleteObject(dependent)
		}
	}
	if !blocked {
		sim.removeGarbageCollectorFinalizer(owner, metav1.FinalizerDeleteDependents)
	}
}

// SetOwnerReferences removes an empty list, as an API server does.
func SetOwnerReferences(object *unstructured.Unstructured, owners []metav1.OwnerReference) {
	if len(owners) == 0 {
		owners = nil
	}
	object.SetOwnerReferences(owners)
}

func (sim *Simulation) removeGarbageCollectorFinalizer(owner *unstructured.Unstructured, finalizer string) {
	sim.editAsGarbageCollector(owner, func(content *unstructured.Unstructured) {
		SetFinalizers(content.Object, without(content.GetFinalizers(), finalizer))
	})
}

// editAsGarbageCollector changes an object if it still exists.
func (sim *Simulation) editAsGarbageCollector(object *unstructured.Unstructured, change func(content *unstructured.Unstructured)) {
	existing := FindSame(sim.Store, object)
	if existing == nil || existing.GetUID() != object.GetUID() {
		return
	}
	_, err := sim.Store.Modify(existing, "garbage-collector", "", func(content map[string]any) {
		change(&unstructured.Unstructured{Object: content})
	})
	if err != nil {
		sim.ReportViolation(InvariantSimulator, "the garbage collector writes %s: %v", KindAndName(existing), err)
	}
}
