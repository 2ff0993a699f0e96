// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// Status is the part of a Cluster's status that this controller reports: the condition TopologyReconciled.
type Status struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

func status(s Snapshot, decided plan.Decision, found findings) Status {
	if !s.Cluster.Spec.Topology.IsDefined() {
		return Status{}
	}
	observed := conditions.Find(s.Cluster.Status.Conditions, clusterv1.TopologyReconciledCondition)
	var before []metav1.Condition
	if observed != nil {
		before = []metav1.Condition{*observed}
	}
	// An answer is missing for a moment after each start of the process, and a record takes one write.
	isBrief := slices.Contains([]string{runtimev1.WaitingForExtensionReason, recordingReason, configv1.WaitingForSettingsReason}, decided.Outcome.Reason)
	if observed != nil && s.LastFailure == nil && isBrief {
		return Status{Conditions: before}
	}
	reconciled := reconciledCondition(s, decided, found.Upgrade)
	if reconciled.Status == metav1.ConditionTrue {
		reconciled.Message = found.warning
	}
	return Status{Conditions: conditions.Update(before, s.Cluster.Generation, s.Now, reconciled)}
}

func reconciledCondition(s Snapshot, decided plan.Decision, upgrade topology.Upgrade) metav1.Condition {
	const conditionType = clusterv1.TopologyReconciledCondition
	outcome := decided.Outcome
	switch {
	case s.Cluster.DeletionTimestamp != nil:
		return conditions.False(conditionType, clusterv1.DeletingReason, "")
	case outcome.Reason == clusterv1.PausedReason, outcome.Reason == waitingForDeletionReason, outcome.Kind == plan.Blocked, windows.IsHold(outcome.Reason),
		outcome.Reason == configv1.WaitingForSettingsReason:
		return conditions.False(conditionType, outcome.Reason, outcome.Message)
	case s.LastFailure != nil:
		return conditions.False(conditionType, clusterv1.ReconcileFailedReason, s.LastFailure.Action+": "+s.LastFailure.Message)
	case slices.Contains([]string{runtimev1.LifecycleHookBlockingReason, runtimev1.ExtensionFailedReason, runtimev1.WaitingForExtensionReason}, outcome.Reason):
		return conditions.False(conditionType, outcome.Reason, outcome.Message)
	case s.ControlPlane == nil:
		return conditions.False(conditionType, clusterv1.ClusterCreatingReason, "")
	case upgrade.ControlPlanePending != "":
		return conditions.False(conditionType, clusterv1.ControlPlaneUpgradePendingReason, upgradeMessage(upgrade))
	case len(upgrade.NotCreated) > 0:
		return conditions.False(conditionType, reasonFor(upgrade.NotCreated, clusterv1.MachineDeploymentsCreatePendingReason, clusterv1.MachinePoolsCreatePendingReason), upgradeMessage(upgrade))
	case len(upgrade.Pending) > 0:
		return conditions.False(conditionType, reasonFor(upgrade.Pending, clusterv1.MachineDeploymentsUpgradePendingReason, clusterv1.MachinePoolsUpgradePendingReason), upgradeMessage(upgrade))
	case len(upgrade.Deferred) > 0:
		return conditions.False(conditionType, reasonFor(upgrade.Deferred, clusterv1.MachineDeploymentsUpgradeDeferredReason, clusterv1.MachinePoolsUpgradeDeferredReason), upgradeMessage(upgrade))
	default:
		return conditions.True(conditionType, clusterv1.ReconcileSucceededReason, "")
	}
}

// reasonFor chooses by the kind of the first group.
func reasonFor(groups []topology.Group, ofDeployments, ofPools string) string {
	if groups[0].IsPool() {
		return ofPools
	}
	return ofDeployments
}

// upgradeMessage describes everything that has not got the version of the topology.
func upgradeMessage(upgrade topology.Upgrade) string {
	var parts []string
	if upgrade.ControlPlanePending != "" {
		parts = append(parts, upgrade.ControlPlanePending)
	}
	for _, list := range []struct {
		text   string
		groups []topology.Group
	}{
		{"created after the upgrade of the control plane: ", upgrade.NotCreated},
		{"waiting for their upgrade: ", upgrade.Pending},
		{"excluded by an annotation from the upgrade and from all changes but scaling: ", upgrade.Deferred},
	} {
		if len(list.groups) > 0 {
			parts = append(parts, list.text+topology.GroupsText(list.groups))
		}
	}
	return strings.Join(parts, "; ")
}
