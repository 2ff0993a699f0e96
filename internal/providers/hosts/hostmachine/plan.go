// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"fmt"
	"slices"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
)

// recheckInterval applies to inputs without events: hosts, bundles, and the Nodes of other Machines.
const recheckInterval = 10 * time.Second

// Plan decides the next actions for a HostMachine.
func Plan(s Snapshot) plan.Plan[hostsv1.HostMachineStatus] {
	decided := decide(s)
	shown := status(s, decided.Outcome)
	if answer := answerOwner(s); answer != nil {
		decided = plan.Act("Marking", "", answer)
	}
	result := plan.New(decided, shown)
	result.Warning = missingImagesWarning(s)
	if result.Warning.Reason != "" || s.Repair != nil || s.Recovery != nil || s.LacksBundle {
		result.Recheck = plan.Earliest(result.Recheck, s.Now.Add(recheckInterval))
	}
	if leaving := leavingAddress(s); leaving.Reason != "" {
		result.Warning = leaving
	}
	return result
}

// leavingAddress covers the deletions that no plan has shown, such as those of kubectl and of health checks.
func leavingAddress(s Snapshot) plan.Warning {
	leavesCluster := s.Machine != nil && s.Machine.DeletionTimestamp != nil && s.HostCluster != nil && s.Cluster.DeletionTimestamp == nil
	if !leavesCluster || !isPlaced(s) || !s.Machine.Status.NodeRef.IsDefined() {
		return plan.Warning{}
	}
	use := hosts.UseOf(s.Cluster, s.HostCluster.Spec.EndpointType, s.Machine)
	if !use.Any() {
		return plan.Warning{}
	}
	return plan.Warning{Reason: "AddressLeaves", Message: fmt.Sprintf("%s (Host %s) will no longer lead to %s", s.Host.Spec.Address, s.Host.Name, use)}
}

func decide(s Snapshot) plan.Decision {
	if paused, why := lifecycle.Paused(s.Cluster, s.HostMachine); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	switch {
	case s.HostMachine.DeletionTimestamp != nil:
		return planDeletion(s)
	case s.Machine == nil:
		return plan.Wait("WaitingForMachine", "no Machine owns this HostMachine "+lifecycle.Yet(s.HostMachine.Spec.ProviderID != ""))
	case s.Machine.DeletionTimestamp != nil:
		return planHandover(s)
	case s.Cluster == nil:
		return lifecycle.WaitForCluster("WaitingForCluster", s.Machine.Spec.ClusterName, s.Machine, clusterv1.MachineFinalizer)
	case s.Machine.Spec.Version == "":
		return plan.Block("VersionMissing", fmt.Sprintf("Machine %s has no spec.version, so it is unknown what to install; set it", s.Machine.Name))
	case !slices.Contains(s.HostMachine.Finalizers, hostsv1.MachineFinalizer):
		return plan.Act("Claiming", "", plan.AddFinalizer(hosts.MachineKind, s.HostMachine, hostsv1.MachineFinalizer))
	case infrastructureProvisioned(s.Cluster) && hasHostCluster(s.Cluster) && s.HostCluster == nil: // the Cluster is blocked
		return plan.Wait(clusterv1.WaitingForClusterInfrastructureReadyReason, fmt.Sprintf("the HostCluster of Cluster %s does not exist any more", s.Cluster.Name)).
			For(hostsv1.HostClusterKind, s.Cluster.Spec.InfrastructureRef.Name)
	case !infrastructureProvisioned(s.Cluster):
		return plan.Wait(clusterv1.WaitingForClusterInfrastructureReadyReason, fmt.Sprintf("the infrastructure of Cluster %s is not provisioned yet", s.Cluster.Name))
	case s.HostMachine.Spec.ProviderID == "":
		return planClaim(s)
	case s.HostMachine.Spec.Claim == nil:
		return plan.Block(hostsv1.HostLostReason, fmt.Sprintf("spec.providerID is set without spec.claim; delete Machine %s to replace it", s.Machine.Name))
	case hostForgotClaim(s) && s.Problem != nil:
		return withoutAnswer(s, fmt.Sprintf("Host %s: %s", s.Host.Name, s.Problem)).RecheckAt(s.Now.Add(time.Minute))
	// A claim file without an installation may come from a command that arrived after a release. The bootstrap would then run twice.
	case hostForgotClaim(s) && (s.Progress == nil || s.Progress.Installed):
		return plan.Act("Claiming", "", claimHost(s, s.Host, s.HostMachine.Spec.Claim.ID, "the host has recorded its assignment to the machine"))
	case !holdsActiveClaim(s) || s.Progress != nil && s.Progress.ClaimID != s.HostMachine.Spec.Claim.ID:
		return plan.Block(hostsv1.HostLostReason, fmt.Sprintf(
			"Host %s was removed, released or installed again; restore the Host, or delete Machine %s to replace it", s.HostMachine.Spec.Claim.Host, s.Machine.Name)).
			For(hostsv1.HostKind, s.HostMachine.Spec.Claim.Host)
	}
	if decided, needed := planRecovery(s); needed {
		return decided
	}
	return planNode(s)
}

// planDeletion waits until the Host is clean or quarantined. In quarantine the Host keeps the claim, and a successor can use another.
func planDeletion(s Snapshot) plan.Decision {
	finish := func(reason string) plan.Decision {
		return lifecycle.Finish(hosts.MachineKind, s.HostMachine, hostsv1.MachineFinalizer, reason)
	}
	switch claim := s.HostMachine.Spec.Claim; {
	case !slices.Contains(s.HostMachine.Finalizers, hostsv1.MachineFinalizer):
		return finish("")
	case handoverHook.On(s.Machine):
		// The user deleted the HostMachine before its Machine. Nothing would remove the hook later.
		return plan.Act(clusterv1.DeletingReason, "", handoverHook.Remove(s.Machine, "its HostMachine is being deleted, so no handover is possible"))
	case claim != nil && hostForgotClaim(s):
		released := &hostsv1.HostClaim{ID: claim.ID, Machine: s.HostMachine.Name, Phase: hostsv1.ClaimReleasing}
		return plan.Act(clusterv1.DeletingReason, "", hosts.SetClaim(s.Host, released, "its HostMachine is being deleted"))
	case !hosts.Holds(s.HostMachine, s.Host):
		return finish("no Host is assigned to it")
	case s.Host.Spec.Claim.Phase == hostsv1.ClaimActive:
		loss := losses.OfMachine(s.Cluster, s.Machine)
		if hold := losses.HoldHost(loss, s.Now); hold != nil {
			return *hold
		}
		release := hosts.SetPhase(s.Host, hostsv1.ClaimReleasing, "", "its HostMachine is being deleted")
		release.Takes = loss
		if isPlaced(s) && s.Machine != nil && s.Cluster != nil && s.Cluster.DeletionTimestamp == nil {
			release.Operations = append(release.Operations, need(s).RememberCluster(s.Host)...)
		}
		return plan.Act(clusterv1.DeletingReason, "", release)
	case s.Host.Spec.Claim.Phase == hostsv1.ClaimQuarantined:
		return finish(fmt.Sprintf("Host %s is quarantined", s.Host.Name))
	}
	message := fmt.Sprintf("waiting for the clean-up of Host %s", s.Host.Name)
	if ready := conditions.Find(s.Host.Status.Conditions, clusterv1.ReadyCondition); ready != nil && ready.Message != "" {
		message += ": " + ready.Message
	}
	return plan.Wait(clusterv1.DeletingReason, message)
}
