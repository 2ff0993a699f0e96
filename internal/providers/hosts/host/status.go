// SPDX-License-Identifier: Apache-2.0

package host

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func findings(s Snapshot) []hostsv1.Finding {
	facts, claim := s.Inspection.Facts, s.Host.Spec.Claim
	var namespace shell.Words
	if s.Host.Namespace != metav1.NamespaceDefault {
		namespace = shell.Words(shell.Command(" -n %s", s.Host.Namespace))
	}
	claimError := func(message, remedy string) []hostsv1.Finding {
		return []hostsv1.Finding{{Check: hostsv1.CheckClaim, Severity: hostsv1.SeverityError, Message: message, Remedy: remedy}}
	}
	switch {
	case s.Inspection.Problem != nil:
		return []hostsv1.Finding{s.Inspection.Problem.Finding()}
	case s.Twin != nil:
		return []hostsv1.Finding{hosts.TwinFinding(s.Host, s.Twin)}
	case claim == nil && facts.ClaimID != "":
		return claimError("the host is assigned to a machine that this Host does not know: "+cmp.Or(facts.ClaimOwner, facts.ClaimID),
			shell.Command("delete that machine in its management cluster; if that is gone, run slipway host release %s%s --force", s.Host.Name, namespace))
	case claim == nil:
		return append(hosts.CheckFree(s.Host, facts, s.Others), trafficFindings(s)...)
	case isReinstalled(s):
		// The records of the Machines are all that a recovery knows about the lost volumes.
		return append(claimError("the host was installed again or released elsewhere, and has nothing of its machine",
			shell.Command("if the cluster has lost its API, add all its hosts, and run slipway recover cluster %s%s; otherwise see slipway why cluster %s%s",
				claim.Cluster, namespace, claim.Cluster, namespace)), hosts.CheckFree(s.Host, facts, s.Others)...)
	case hasClaimFile(s.Machine) && !hasClaim(s):
		return claimError("the host has lost its assignment to HostMachine "+claim.Machine+", because it was installed again or released elsewhere",
			"delete its Machine to replace it")
	case hasClaimFile(s.Machine) && facts.Stopped:
		return claimError("the node of HostMachine "+claim.Machine+" was stopped by a release that this Host does not know, as after a restore",
			"delete its Machine to replace it")
	case claim.Phase == hostsv1.ClaimActive:
		found := append(withAddressFailure(s, hosts.CheckInUse(s.Host, facts)), trafficFindings(s)...)
		if s.Cluster == nil || !addons.Encrypts(s.Cluster) {
			return slices.DeleteFunc(found, hosts.IsAboutWireGuard)
		}
		return found
	}
	return nil
}

func isReinstalled(s Snapshot) bool {
	return s.Inspection.Problem == nil && hasClaimFile(s.Machine) && s.Inspection.Facts.HasNoNode()
}

func stateOf(s Snapshot, found []hostsv1.Finding) hostsv1.HostState {
	switch claim := s.Host.Spec.Claim; {
	case claim == nil && s.Inspection.Problem != nil:
		return hostsv1.HostUnreachable
	case s.Twin != nil:
		return hostsv1.HostUnfit
	case claim == nil && s.Inspection.Facts.ClaimID != "":
		return hostsv1.HostForeign
	case claim == nil && hosts.Errors(found) != "":
		return hostsv1.HostUnfit
	case claim == nil:
		return hostsv1.HostAvailable
	case claim.Phase == hostsv1.ClaimActive && s.Machine != nil:
		return hostsv1.HostClaimed
	case claim.Phase == hostsv1.ClaimReleasing, claim.Phase == hostsv1.ClaimActive && s.Inspection.Problem == nil && !hasClaim(s):
		return hostsv1.HostCleaning
	}
	return hostsv1.HostQuarantined
}

func status(s Snapshot, found []hostsv1.Finding, outcome plan.Outcome) hostsv1.HostStatus {
	next := hostsv1.HostStatus{
		State: stateOf(s, found), System: hosts.SystemOf(s.Host, s.Inspection.Facts), Findings: found,
		AdmittedNodes: s.Inspection.Facts.Admitted, InternalPortsClosed: portsAreClosed(s), Checked: s.Host.Annotations[hostsv1.CheckAnnotation],
	}
	reachable := conditions.True(hostsv1.ReachableCondition, "Reachable", "")
	if problem := s.Inspection.Problem; problem != nil {
		next.AdmittedNodes = s.Host.Status.AdmittedNodes
		next.System, reachable = s.Host.Status.System, conditions.False(hostsv1.ReachableCondition, problem.Reason, problem.Error())
	} else if !hasClaim(s) {
		next.ForeignClaimID = s.Inspection.Facts.ClaimID
	}
	ready := conditions.True(clusterv1.ReadyCondition, string(next.State), "")
	switch usable := next.State == hostsv1.HostAvailable || next.State == hostsv1.HostClaimed; {
	case s.LastFailure != nil:
		ready = conditions.False(clusterv1.ReadyCondition, s.LastFailure.Reason, s.LastFailure.Message)
	case !usable || hosts.Errors(found) != "":
		ready = conditions.False(clusterv1.ReadyCondition, outcome.Reason, outcome.Message)
	}
	next.Conditions = conditions.Update(s.Host.Status.Conditions, s.Host.Generation, s.Now, ready, reachable,
		lifecycle.DeletingCondition(s.Host, clusterv1.DeletingReason, outcome.Message, s.LastFailure),
		lifecycle.PausedCondition(lifecycle.Paused(nil, s.Host)))
	next.Conditions = append(next.Conditions, openPortsCondition(s)...)
	if isReinstalled(s) {
		reinstalled := conditions.True(hosts.ReinstalledCondition, hosts.ReinstalledCondition, "")
		next.Conditions = append(next.Conditions, conditions.Update(s.Host.Status.Conditions, s.Host.Generation, s.Now, reinstalled)...)
	}
	return next
}
