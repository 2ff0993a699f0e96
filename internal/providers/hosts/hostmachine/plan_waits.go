// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// ownerPatience is the time in which the owner of a rollout deletes an old Machine after it has become able to.
const ownerPatience = 30 * time.Second

// withoutAnswer is the decision of a machine whose host has a Problem.
func withoutAnswer(s Snapshot, message string) plan.Decision {
	last := outcomes.Of(s.HostMachine.Status.Conditions, controllerName)
	lasts := last != nil && last.Reason == s.Problem.Reason && (last.State == outcomes.Blocked || s.Now.Sub(last.LastTransitionTime.Time) >= hosts.RebootPatience)
	if s.Problem.Reason == hostsv1.HostUnreachableReason && !lasts {
		return plan.Wait(s.Problem.Reason, message)
	}
	return plan.Block(s.Problem.Reason, message)
}

// withoutHost waits if a Host that fits becomes free without a user. chosen has the Hosts of other machines.
func withoutHost(s Snapshot, chosen map[string]bool) plan.Decision {
	wanted := need(s).Among(s.Hosts)
	message := wanted.Explain(s.Hosts)
	blocked := plan.Block(hostsv1.NoHostFitsReason, message)
	if wanted.EndpointTaken(s.Hosts) {
		return blocked.With(hosts.EndpointHostTaken)
	}
	for _, host := range slices.Backward(hosts.Unreserved(s.Hosts, s.OtherClusters)) {
		switch {
		case wanted.Mismatch(&host) != "":
		case hosts.Quarantined(&host):
			blocked = blocked.For(hostsv1.HostKind, host.Name)
		case hosts.FreeSoon(&host), hosts.Free(&host) && chosen[host.Name], isBeingFreed(s, &host):
			return plan.Wait(hostsv1.NoHostFitsReason, message)
		}
	}
	return blocked
}

// isBeingFreed reports whether a deletion or a rollout is about to take the machine from a Host.
func isBeingFreed(s Snapshot, host *hostsv1.Host) bool {
	at := slices.IndexFunc(s.Siblings, func(sibling hostsv1.HostMachine) bool { return hosts.Holds(&sibling, host) })
	if at < 0 {
		return false
	}
	switch machine := machineOn(s, &s.Siblings[at]); {
	case machine == nil:
		return s.Siblings[at].DeletionTimestamp != nil
	case machines.Deleting(machine):
		deleting := conditions.Find(machine.Status.Conditions, clusterv1.DeletingCondition)
		return deleting == nil || deleting.Reason != machines.WaitingForSuccessorReason
	default:
		return isOutdated(machine) && rolloutProceeds(s)
	}
}

// rolloutProceeds reports whether an old Machine will be deleted although this one has no Host: a new one is starting on another.
func rolloutProceeds(s Snapshot) bool {
	return s.Now.Sub(lifecycle.Created(s.HostMachine).Time) < ownerPatience || slices.ContainsFunc(s.Siblings, func(sibling hostsv1.HostMachine) bool {
		machine := machineOn(s, &sibling)
		if machine == nil || sibling.Spec.Claim == nil || isOutdated(machine) {
			return false
		}
		available := conditions.Find(machine.Status.Conditions, clusterv1.AvailableCondition)
		return available == nil || available.Status != metav1.ConditionTrue || s.Now.Sub(available.LastTransitionTime.Time) < ownerPatience
	})
}

// machineOn returns nil for a HostMachine of another cluster.
func machineOn(s Snapshot, sibling *hostsv1.HostMachine) *clusterv1.Machine {
	if at := slices.IndexFunc(s.Machines, func(m clusterv1.Machine) bool { return m.Spec.InfrastructureRef.Name == sibling.Name }); at >= 0 {
		return &s.Machines[at]
	}
	return nil
}

func isOutdated(machine *clusterv1.Machine) bool {
	return conditions.HasStatus(machine.Status.Conditions, clusterv1.UpToDateCondition, metav1.ConditionFalse)
}
