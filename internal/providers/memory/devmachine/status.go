// SPDX-License-Identifier: Apache-2.0

package devmachine

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
	"github.com/slipway-project/slipway/internal/providers/memory/operations"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

func status(s Snapshot, outcome plan.Outcome) infrav1.DevMachineStatus {
	previous := s.DevMachine.Status
	result := infrav1.DevMachineStatus{Initialization: previous.Initialization, Addresses: previous.Addresses, FailureDomain: previous.FailureDomain}
	if s.Machine != nil && hosts.FailureDomain(s.Machine, s.DevMachine) != "" {
		result.FailureDomain = hosts.FailureDomain(s.Machine, s.DevMachine)
	}
	var conds []metav1.Condition
	var parts []conditions.Part
	for _, component := range operations.ComponentsOf(s.Machine != nil && machines.IsControlPlane(s.Machine)) {
		condition := componentCondition(s, component, outcome)
		conds = append(conds, condition)
		parts = append(parts, conditions.Part{Type: condition.Type, Condition: &condition})
	}
	if conds[0].Status == metav1.ConditionTrue && s.DevMachine.Spec.ProviderID != "" && s.Machine != nil {
		provisioned := true
		result.Initialization.Provisioned = &provisioned
		address := operations.NewMachine(s.DevMachine.Name, lifecycle.FirstUID(s.DevMachine), "").Address
		result.Addresses = []clusterv1.MachineAddress{
			{Type: clusterv1.MachineHostName, Address: s.DevMachine.Name}, {Type: clusterv1.MachineInternalIP, Address: address},
		}
	}
	deleting := conditions.False(clusterv1.DeletingCondition, clusterv1.NotDeletingReason, "")
	if s.DevMachine.DeletionTimestamp != nil {
		deleting = conditions.True(clusterv1.DeletingCondition, clusterv1.DeletingReason, outcome.Message)
	}
	ready := conditions.Summary(clusterv1.ReadyCondition,
		conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason},
		append(parts, conditions.Part{Type: clusterv1.DeletingCondition, Condition: &deleting, Negative: true})...)
	if !s.Open && s.DevMachine.DeletionTimestamp == nil && operations.LostComponents(s.DevMachine) {
		conds = nil // False would keep the machine out of the restored cluster
	}
	conds = append(conds, ready, deleting, lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, s.DevMachine)))
	result.Conditions = conditions.Update(previous.Conditions, s.DevMachine.Generation, s.Now, conds...)
	return result
}

// componentCondition reports whether a component is ready. It stays True, because another process may
// need the conditions to restore the cluster.
func componentCondition(s Snapshot, component clusters.Component, outcome plan.Outcome) metav1.Condition {
	conditionType := operations.ComponentConditions[component]
	switch {
	case !s.State.ReadySince[component].IsZero(), conditions.HasStatus(s.DevMachine.Status.Conditions, conditionType, metav1.ConditionTrue):
		return conditions.True(conditionType, clusterv1.ProvisionedReason, "")
	case s.LastFailure != nil && s.DevMachine.DeletionTimestamp == nil:
		return conditions.False(conditionType, s.LastFailure.Reason, s.LastFailure.Message)
	default:
		return conditions.False(conditionType, outcome.Reason, outcome.Message)
	}
}
