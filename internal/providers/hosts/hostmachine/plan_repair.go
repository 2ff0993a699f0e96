// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// returnDelay is the time that a node gets to become healthy after its host has returned. SSH answers before the kubelet does.
	returnDelay = 10 * time.Minute
	// spareDelay covers the moment between the end of another failed machine and the creation of its successor, in which its spare seems free.
	spareDelay = 30 * time.Second

	hostReturnedReason, hostFreeReason = "HostReturned", "HostFree"
)

// answerOwner reports to the owner of a failed Machine whether it may replace it, or removes that answer. It returns nil if nothing changes.
func answerOwner(s Snapshot) plan.Action {
	if paused, _ := lifecycle.Paused(s.Cluster, s.HostMachine); paused || s.Machine == nil || s.Cluster == nil || machines.Deleting(s.Machine) {
		return nil
	}
	var answer metav1.Condition
	if repair.Asked(s.Machine) {
		answer = replaceable(s)
	}
	return machines.ApplyCondition(s.Machine, answer, s.Now, controllerName, "repair", "so that it is only deleted if a new Machine gets a Host")
}

func replaceable(s Snapshot) metav1.Condition {
	if s.HostMachine.Spec.Claim != nil && hostForgotClaim(s) {
		return conditions.Unknown(repair.Condition, "Claiming", fmt.Sprintf("Host %s is being assigned to it again", s.Host.Name))
	}
	if s.Repair == nil { // the machine has lost its Host already
		return conditions.True(repair.Condition, hostsv1.HostLostReason, "")
	}
	if inMaintenance(s) {
		return conditions.Unknown(repair.Condition, "InMaintenance", fmt.Sprintf("Host %s is in maintenance", s.Host.Name))
	}
	if hosts.HasCause(s.Host, hosts.CauseAddressChanging) {
		return conditions.Unknown(repair.Condition, "ChangingAddress", fmt.Sprintf("the node on Host %s is taking a new address", s.Host.Name))
	}
	switch attempt, begins := currentAttempt(s); {
	case begins: // its time is not fixed yet
		return conditions.Unknown(repair.Condition, string(attempt.Step), "the next step of its repair on its host begins")
	case attempt.Step != "":
		return conditions.Unknown(repair.Condition, string(attempt.Step), describeAttempt(attempt))
	}
	next := cmp.Or(s.Repair.Spare, s.Host)
	if why := notReusable(s); why != "" && s.Repair.Spare == nil {
		return conditions.False(repair.Condition, repair.NoSpareReason,
			fmt.Sprintf("it keeps its node and data, because Host %s %s and %s", s.Host.Name, why, s.Repair.Shortage))
	}
	if !s.Repair.HasBundle[next.Status.System.Architecture] {
		s.Host = next
		return conditions.False(repair.Condition, hostsv1.BundleNotAvailableReason,
			"the controllers have no binaries for a new Machine; run "+buildCommand(s, s.Machine.Spec.Version))
	}
	switch {
	case s.Repair.Spare != nil && wasRefusedWithin(s, spareDelay):
		return conditions.Unknown(repair.Condition, hostFreeReason, fmt.Sprintf("it is replaced when a Host has been free for %s", spareDelay))
	case s.Repair.Spare == nil && (wasRefusedWithin(s, returnDelay) || hasJustReturned(s)):
		return conditions.Unknown(repair.Condition, hostReturnedReason,
			fmt.Sprintf("Host %s is usable again; it is cleaned for a new Machine unless its node recovers within %s", s.Host.Name, returnDelay))
	}
	return conditions.True(repair.Condition, repair.Condition, "")
}

// notReusable returns why the successor could not have the machine's own Host, in words that follow its name; empty if it could.
func notReusable(s Snapshot) string {
	_, paused := s.Host.Annotations[clusterv1.PausedAnnotation]
	failed := hosts.LastingErrors(s.Host)
	switch mismatch := successorNeed(s).Among(s.Hosts).Mismatch(s.Host); {
	case !s.Repair.Answers:
		return "cannot be reached"
	case paused:
		return "is paused"
	case s.Host.DeletionTimestamp != nil:
		return "is being removed"
	case s.SuccessorNeedsFiles && !s.Host.Spec.AllowFiles:
		return "does not allow files (see slipway host allow-files)"
	case mismatch != "":
		return "does not fit any more"
	case len(failed) > 0:
		return "fails the check " + string(failed[0].Check)
	}
	return ""
}

// wasRefusedWithin relies on the answer being Unknown from the end of a refusal on.
func wasRefusedWithin(s Snapshot, delay time.Duration) bool {
	last := conditions.Find(s.Machine.Status.Conditions, repair.Condition)
	return last != nil && (last.Status == metav1.ConditionFalse || last.Status == metav1.ConditionUnknown && s.Now.Sub(last.LastTransitionTime.Time) < delay)
}

// hasJustReturned covers an outage that ended before the owner asked.
func hasJustReturned(s Snapshot) bool {
	reachable := conditions.Find(s.Host.Status.Conditions, hostsv1.ReachableCondition)
	return reachable != nil && reachable.LastTransitionTime.After(lifecycle.Created(s.HostMachine).Time) &&
		s.Now.Sub(reachable.LastTransitionTime.Time) < returnDelay
}

// goesFirst reports whether another machine, or its successor, takes a free Host before the successor of a failed Machine. All machines come
// to the same order, so one spare costs one Machine.
func goesFirst(other Snapshot, failed *clusterv1.Machine) bool {
	paused, _ := lifecycle.Paused(other.Cluster, other.HostMachine)
	switch machine := other.Machine; {
	case paused || other.Cluster.DeletionTimestamp != nil || !infrastructureProvisioned(other.Cluster):
		return false
	case !repair.Asked(machine):
		return other.HostMachine.Spec.Claim == nil && !machines.Deleting(machine)
	case machines.Deleting(machine):
		return true
	case machines.IsControlPlane(machine) != machines.IsControlPlane(failed):
		return machines.IsControlPlane(machine)
	default:
		return machine.Name < failed.Name
	}
}
