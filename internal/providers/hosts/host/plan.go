// SPDX-License-Identifier: Apache-2.0

package host

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

const (
	// inspectionInterval also applies after a refused login, because servers ban clients that try more often.
	inspectionInterval = time.Minute
	// retryInterval applies to a host that does not answer, and releaseInterval to one for which a machine's deletion waits.
	retryInterval, releaseInterval = 15 * time.Second, 5 * time.Second
	// quarantineDelay is how long a released host may be silent, as during a reboot.
	quarantineDelay = time.Minute
	// cleanAttempts is how often a host that answers is cleaned before it is quarantined. The pauses between them add up to six seconds.
	cleanAttempts = 6
)

// Plan decides the next actions for a Host.
func Plan(s Snapshot) plan.Plan[hostsv1.HostStatus] {
	found := findings(s)
	decided := decide(s, found)
	if len(decided.Actions) == 0 {
		decided.Recheck = nextInspection(s)
	}
	return plan.New(decided, status(s, found, decided.Outcome))
}

func decide(s Snapshot, found []hostsv1.Finding) plan.Decision {
	host, claim := s.Host, s.Host.Spec.Claim
	if paused, why := lifecycle.Paused(nil, host); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	// The claim file stays on a quarantined host that is removed, and keeps it from being used if it is added again.
	if host.DeletionTimestamp != nil && (claim == nil || stateOf(s, found) == hostsv1.HostQuarantined) {
		return lifecycle.Finish(hosts.HostKind, host, hostsv1.HostFinalizer, "no machine uses it")
	}
	if host.DeletionTimestamp == nil && !slices.Contains(host.Finalizers, hostsv1.HostFinalizer) {
		return plan.Act("Adding", "", plan.AddFinalizer(hosts.HostKind, host, hostsv1.HostFinalizer))
	}
	switch {
	case claim == nil:
		return report(s, found, string(hostsv1.HostAvailable))
	case claim.Phase == hostsv1.ClaimReleasing:
		return planRelease(s)
	case claim.Phase == hostsv1.ClaimQuarantined && needsOperation(s):
		return plan.Act("Stopping", "", operations.Do(operations.Stop{On: on(s)}, "it answers again, and its machine is gone"))
	case claim.Phase == hostsv1.ClaimQuarantined && hasClaim(s):
		return plan.Block(string(hostsv1.HostQuarantined), fmt.Sprintf("the host answers, and its node is stopped; to clean it, run slipway host release %s "+
			"(cause of the quarantine: %s)", host.Name, claim.Message))
	case claim.Phase == hostsv1.ClaimQuarantined:
		return plan.Block(string(hostsv1.HostQuarantined), fmt.Sprintf("%s; then run slipway host release %s", claim.Message, host.Name))
	case s.Machine == nil && s.Inspection.Problem == nil && !hasClaim(s):
		return plan.Act("Releasing", "", hosts.SetClaim(host, nil, "no machine has this assignment, and nothing of it is on the host"))
	case s.Machine == nil:
		return plan.Block("MachineMissing", fmt.Sprintf("HostMachine %s does not exist or has another Host, and its node may still run; "+
			"restore that machine, or destroy the node with slipway host release %s --force", claim.Machine, host.Name)).For(hosts.MachineKind.Kind, claim.Machine)
	case addressIsDue(s) && s.Inspection.Facts.AddressLost: // the rules below have the node's address
		return planAddress(s)
	case apiServersAreDue(s) && !(rulesAreDue(s) && s.LastFailure.OfOperation(operations.SetAPIServers{})): // other nodes wait for the rules
		return plan.Act("Admitting", "", operations.Do(operations.SetAPIServers{On: on(s), API: apiServers(s)}, "it lacks its cluster's current API servers"))
	case rulesAreDue(s):
		return plan.Act("Admitting", "", operations.Do(operations.SetFirewall{On: on(s), Rules: rules(s)}, "it lacks its cluster's current rules"))
	case addressIsDue(s):
		return planAddress(s)
	case host.DeletionTimestamp != nil:
		return plan.Block(clusterv1.DeletingReason, fmt.Sprintf("HostMachine %s uses the Host; delete its Machine, which then goes to another Host", claim.Machine))
	}
	return report(s, found, string(hostsv1.HostClaimed))
}

// report is the decision for a Host that needs no action.
func report(s Snapshot, found []hostsv1.Finding, reason string) plan.Decision {
	reachable := conditions.Find(s.Host.Status.Conditions, hostsv1.ReachableCondition)
	mayReboot := s.Host.Spec.Claim != nil && reachable != nil &&
		(reachable.Status == metav1.ConditionTrue || s.Now.Sub(reachable.LastTransitionTime.Time) < hosts.RebootPatience)
	switch problem := s.Inspection.Problem; {
	case problem == nil:
	case problem.Reason == hostsv1.HostUnreachableReason && metav1.HasAnnotation(s.Host.ObjectMeta, hostsv1.MaintenanceAnnotation):
		return plan.Wait(problem.Reason, problem.Error()).AsPlanned()
	case problem.Reason == hostsv1.HostUnreachableReason && mayReboot:
		return plan.Wait(problem.Reason, problem.Error())
	default:
		return plan.Block(problem.Reason, problem.Error())
	}
	if errors := hosts.Errors(found); errors != "" {
		return plan.Block("ChecksFailed", errors)
	}
	return plan.Converge(reason)
}

func planRelease(s Snapshot) plan.Decision {
	quarantine := func(message, reason string) plan.Decision {
		return plan.Act(string(hostsv1.HostQuarantined), message, hosts.SetPhase(s.Host, hostsv1.ClaimQuarantined, message, reason))
	}
	// A wait would hold the deletion of its Machine, and with it a restore of etcd.
	if _, maintained := s.Host.Annotations[hostsv1.MaintenanceAnnotation]; maintained && (s.Inspection.Problem != nil || hasClaim(s)) {
		return quarantine("the host is not cleaned during its maintenance; end that with slipway host maintain "+s.Host.Name+" --done", "it is in maintenance")
	}
	if problem := s.Inspection.Problem; problem != nil {
		reachable := conditions.Find(s.Host.Status.Conditions, hostsv1.ReachableCondition)
		if reachable != nil && reachable.Status == metav1.ConditionFalse && s.Now.Sub(reachable.LastTransitionTime.Time) >= quarantineDelay {
			return quarantine("the host could not be cleaned and may still run its node: "+problem.Error(), "it cannot be reached")
		}
		return plan.Wait(problem.Reason, fmt.Sprintf("the host is quarantined unless it can be cleaned within %s: %s", quarantineDelay, problem))
	}
	if !hasClaim(s) {
		return plan.Act("Releasing", "", hosts.SetClaim(s.Host, nil, "nothing of its machine is on the host"))
	}
	if failure := s.LastFailure; failure.OfOperation(operations.Clean{}) && failure.Count >= cleanAttempts {
		return quarantine("the clean-up failed: "+failure.Message, "it cannot be cleaned")
	}
	return plan.Act(string(hostsv1.HostCleaning), "the host is being cleaned",
		operations.Do(operations.Clean{On: on(s)}, "its assignment has ended").Taking(plan.Elsewhere))
}

func on(s Snapshot) operations.On {
	return operations.OnHost(plan.RefTo(hosts.HostKind, s.Host), s.Host)
}

// hasClaim reports whether the host is known to have the file of the Host's claim.
func hasClaim(s Snapshot) bool {
	return s.Host.Spec.Claim != nil && s.Inspection.Facts.ClaimID == s.Host.Spec.Claim.ID
}

// hasClaimFile reports whether a machine has created its claim file. machine may be nil.
func hasClaimFile(machine *hostsv1.HostMachine) bool {
	return machine != nil && machine.Spec.ProviderID != ""
}

// needsOperation reports whether the host has to be cleaned or stopped.
func needsOperation(s Snapshot) bool {
	if !hasClaim(s) {
		return false
	}
	phase := s.Host.Spec.Claim.Phase
	return phase == hostsv1.ClaimReleasing || phase == hostsv1.ClaimQuarantined && !s.Inspection.Facts.Stopped
}

func nextInspection(s Snapshot) time.Time {
	switch problem, claim := s.Inspection.Problem, s.Host.Spec.Claim; {
	case problem == nil || problem.Reason != hostsv1.HostUnreachableReason:
		return s.Inspection.At.Add(inspectionInterval)
	case claim != nil && claim.Phase == hostsv1.ClaimReleasing:
		return s.Inspection.At.Add(releaseInterval)
	}
	return s.Inspection.At.Add(retryInterval)
}
