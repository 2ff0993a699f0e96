// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// DeletionOrder sorts Machines by which one a MachineSet deletes first when it scales down:
//
//  1. the ones that are already being deleted,
//  2. the ones with the delete-machine annotation,
//  3. unhealthy and unavailable ones,
//  4. the others, in the given order. Random is a hash of the first UID, so that repeated calls agree,
//  5. the ones that local volumes or the care of their hosts hold. Otherwise volumes decide only between Machines that are equally healthy.
//
// A draining MachineSet deletes all its Machines sooner or later. There the annotation decides only between Machines that
// are otherwise equal: an available Machine with the annotation must not delay the deletion of an unhealthy one.
func DeletionOrder(list []*clusterv1.Machine, order clusterv1.MachineSetDeletionOrder, draining bool) []*clusterv1.Machine {
	weights := map[*clusterv1.Machine]int{}
	for _, machine := range list {
		if weight := volumes.Weight(machine); weight != volumes.NoData {
			weights[machine] = weight
		}
	}
	priority := func(machine *clusterv1.Machine) int {
		const deleting, annotated = 1000, 100
		priority := deletionPriority(machine)
		switch {
		case Deleting(machine):
			return deleting
		case hostcare.RecordOf(machine).Holds() && (draining || !HasDeleteAnnotation(machine)):
			return -1
		case weights[machine] == volumes.NoConsent && (draining || !HasDeleteAnnotation(machine)):
			return -1
		case HasDeleteAnnotation(machine) && draining:
			return priority + 1
		case HasDeleteAnnotation(machine):
			return priority + annotated
		default:
			return priority
		}
	}
	sorted := slices.Clone(list)
	slices.SortFunc(sorted, func(a, b *clusterv1.Machine) int {
		if by := cmp.Or(cmp.Compare(priority(b), priority(a)), cmp.Compare(weights[a], weights[b])); by != 0 {
			return by
		}
		age := lifecycle.CompareCreated(a, b)
		switch order {
		case clusterv1.NewestMachineSetDeletionOrder:
			age = -age
		case clusterv1.OldestMachineSetDeletionOrder:
		default:
			age = 0
		}
		return cmp.Or(age, cmp.Compare(hash(string(lifecycle.FirstUID(a))), hash(string(lifecycle.FirstUID(b)))), cmp.Compare(a.Name, b.Name))
	})
	return sorted
}

// HasDeleteAnnotation reports whether a user or the autoscaler wants this Machine to be deleted first on scale-down.
func HasDeleteAnnotation(machine *clusterv1.Machine) bool {
	_, ok := machine.Annotations[clusterv1.DeleteMachineAnnotation]
	return ok
}

// Available reports whether a Machine is known to be available, has a Node and is not being deleted.
func Available(machine *clusterv1.Machine) bool {
	return !Deleting(machine) && deletionPriority(machine) == 0
}

// deletionPriority is higher for Machines to delete first. An unreachable Machine may be healthy, so it comes after the
// ones that are known to be unhealthy or unavailable.
func deletionPriority(machine *clusterv1.Machine) int {
	hasNode := machine.Status.NodeRef.IsDefined()
	switch {
	case conditions.HasStatus(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition, metav1.ConditionFalse):
		return 50
	case Unreachable(machine) && hasNode:
		return 20
	case Unreachable(machine):
		return 30
	case !hasNode, conditions.HasStatus(machine.Status.Conditions, clusterv1.NodeHealthyCondition, metav1.ConditionFalse):
		return 50
	case !conditions.HasStatus(machine.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue), inplace.RecordOf(machine).OutOfService():
		return 40
	case hostcare.RecordOf(machine).OutOfService():
		return 40
	default:
		return 0
	}
}

// Unreachable reports whether the state of a Machine is unknown because its workload cluster cannot be reached. A Machine
// that is known to fail without that connection is not unreachable.
func Unreachable(machine *clusterv1.Machine) bool {
	node := conditions.Find(machine.Status.Conditions, clusterv1.NodeHealthyCondition)
	unknown := node != nil && node.Status == metav1.ConditionUnknown
	if !unknown || conditions.HasStatus(machine.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionFalse) {
		return false
	}
	return node.Reason == clusterv1.ConnectionDownReason || node.Reason == clusterv1.InspectionFailedReason && machine.Status.NodeRef.IsDefined()
}
