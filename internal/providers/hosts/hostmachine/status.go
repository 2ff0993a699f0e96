// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

func status(s Snapshot, outcome plan.Outcome) hostsv1.HostMachineStatus {
	old := s.HostMachine.Status
	next := hostsv1.HostMachineStatus{Initialization: old.Initialization, Addresses: old.Addresses, FailureDomain: old.FailureDomain}
	if isPlaced(s) {
		next.FailureDomain = s.Host.Spec.FailureDomain
		if system := s.Host.Status.System; hosts.NodeAddress(system).IsValid() && system.Hostname != "" {
			next.Addresses = []clusterv1.MachineAddress{
				{Type: clusterv1.MachineHostName, Address: system.Hostname},
				{Type: clusterv1.MachineInternalIP, Address: hosts.NodeAddress(system).Addr().String()},
			}
			if s.HostCluster != nil && need(s).Fixed() && need(s).EndpointHost != next.Addresses[1].Address { // for hosts.IsEndpoint
				next.Addresses = append(next.Addresses, clusterv1.MachineAddress{Type: clusterv1.MachineExternalIP, Address: need(s).EndpointHost})
			}
		}
	}
	if phase := bootstrapPhase(s); phase != "" && phase != cloudconfig.NotStarted {
		next.Initialization.Provisioned = ptr.To(true)
	}
	claimed, bootstrap, healthy := hostClaimedCondition(s, outcome), bootstrapCompletedCondition(s, outcome), hostHealthyCondition(s)
	deleting := lifecycle.DeletingCondition(s.HostMachine, clusterv1.DeletingReason, outcome.Message, s.LastFailure)
	// A node works without SSH, so the Host's problems do not make the machine unavailable.
	ready := conditions.Summary(clusterv1.ReadyCondition,
		conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason},
		conditions.Part{Type: claimed.Type, Condition: &claimed}, conditions.Part{Type: bootstrap.Type, Condition: &bootstrap},
		conditions.Part{Type: deleting.Type, Condition: &deleting, Negative: true})
	next.Conditions = conditions.Update(old.Conditions, s.HostMachine.Generation, s.Now, append(machines.WithIgnoredFields(ready, bootstrap.Message),
		claimed, bootstrap, healthy, deleting, lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, s.HostMachine)))...)
	if isPlaced(s) {
		next.Conditions = append(next.Conditions, conditions.Update(old.Conditions, s.HostMachine.Generation, s.Now, hosts.FactsOf(s.Host)...)...)
		next.Conditions = append(next.Conditions, conditions.Update(old.Conditions, s.HostMachine.Generation, s.Now, hosts.WarningsOf(s.Host)...)...)
	}
	if s.LacksBundle {
		lacks := conditions.False(hosts.BundleCondition, hostsv1.BundleNotAvailableReason,
			"the controllers have no binaries to replace or add a machine; on their machine, run "+buildCommand(s, s.Machine.Spec.Version))
		next.Conditions = append(next.Conditions, conditions.Update(old.Conditions, s.HostMachine.Generation, s.Now, lacks)...)
	}
	return next
}

// isPlaced reports whether the machine has its Host permanently.
func isPlaced(s Snapshot) bool {
	return s.HostMachine.Spec.ProviderID != "" && hosts.Holds(s.HostMachine, s.Host)
}

func hostClaimedCondition(s Snapshot, outcome plan.Outcome) metav1.Condition {
	switch {
	case isPlaced(s) && outcome.Reason != hostsv1.HostLostReason:
		return conditions.True(hostsv1.HostClaimedCondition, string(hostsv1.HostClaimed), "")
	case s.LastFailure != nil:
		return conditions.False(hostsv1.HostClaimedCondition, s.LastFailure.Reason, s.LastFailure.Message)
	}
	return conditions.False(hostsv1.HostClaimedCondition, outcome.Reason, outcome.Message)
}

func hostHealthyCondition(s Snapshot) metav1.Condition {
	if !isPlaced(s) {
		return conditions.Unknown(hostsv1.HostHealthyCondition, "WaitingForHost", "")
	}
	if errors := hosts.Errors(s.Host.Status.Findings); errors != "" {
		return conditions.False(hostsv1.HostHealthyCondition, "ChecksFailed", fmt.Sprintf("Host %s: %s", s.Host.Name, errors))
	}
	if earlier := s.EarlierNodes.Value; len(earlier) > 0 && bootstrapped(s.HostMachine) {
		return conditions.False(hostsv1.HostHealthyCondition, "EarlierNode", fmt.Sprintf(
			"Node %s has the provider ID of an earlier machine, which cannot change; delete Machine %s to replace it", earlier[0].Name, s.Machine.Name))
	}
	if s.LastFailure != nil && bootstrapped(s.HostMachine) {
		return conditions.False(hostsv1.HostHealthyCondition, s.LastFailure.Reason, fmt.Sprintf("%s: %s", s.LastFailure.Action, s.LastFailure.Message))
	}
	return conditions.True(hostsv1.HostHealthyCondition, "Healthy", "")
}

func bootstrapCompletedCondition(s Snapshot, outcome plan.Outcome) metav1.Condition {
	const conditionType = infrav1.BootstrapCompletedCondition
	old := conditions.Find(s.HostMachine.Status.Conditions, conditionType)
	switch phase := bootstrapPhase(s); {
	case bootstrapped(s.HostMachine), phase == "" && old != nil && old.Reason == infrav1.FailedReason:
		return metav1.Condition{Type: conditionType, Status: old.Status, Reason: old.Reason, Message: old.Message}
	case phase == cloudconfig.Succeeded:
		return conditions.True(conditionType, infrav1.CompletedReason, s.Progress.Bootstrap.SkippedSummary())
	case phase == cloudconfig.Failed:
		return conditions.False(conditionType, infrav1.FailedReason, strings.TrimSpace(outcome.Message+"\n"+s.Progress.Bootstrap.Output))
	case phase == cloudconfig.NotStarted && s.Machine != nil && machines.Deleting(s.Machine):
		// Controllers that wait for a possible node can then continue.
		return conditions.False(conditionType, infrav1.FailedReason, fmt.Sprintf("Machine %s was deleted before its bootstrap started", s.Machine.Name))
	case !isPlaced(s) || outcome.Reason == hostsv1.HostLostReason:
		return conditions.False(conditionType, "WaitingForHost", "")
	case s.LastFailure != nil && s.Problem == nil && s.HostMachine.DeletionTimestamp == nil:
		return conditions.False(conditionType, s.LastFailure.Reason, fmt.Sprintf("Host %s: %s", s.Host.Name, s.LastFailure.Message))
	}
	return conditions.False(conditionType, outcome.Reason, outcome.Message)
}
