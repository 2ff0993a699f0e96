// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/starts"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

func status(s state, outcome plan.Outcome) clusterv1.MachineSetStatus {
	counters := machines.Count(s.owned)
	shown := clusterv1.MachineSetStatus{
		Selector:           machines.SelectorText(s.MachineSet.Spec.Selector, clusterv1.MachineSetNameLabel, s.MachineSet.Name),
		Replicas:           &counters.Replicas,
		ReadyReplicas:      &counters.Ready,
		AvailableReplicas:  &counters.Available,
		UpToDateReplicas:   &counters.UpToDate,
		Versions:           machines.Versions(s.owned),
		ObservedGeneration: s.MachineSet.Generation,
		Conditions: conditions.Update(s.MachineSet.Status.Conditions, s.MachineSet.Generation, s.Now,
			withDeletedTemplate(s, scalingUpCondition(s, outcome)),
			scalingDownCondition(s, outcome),
			machinesReadyCondition(s, outcome),
			machinesUpToDateCondition(s, outcome),
			remediatingCondition(s),
			lifecycle.DeletingCondition(s.MachineSet, lifecycle.DeletingReason(outcome), outcome.Message, s.LastFailure),
			lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, s.MachineSet)),
		),
	}
	if s.remediation.awaitsUpgrade && outcome.Fact != machines.AwaitsUpgrade {
		fact := machines.AwaitsUpgrade.Condition(facts.Subject{}, "")
		shown.Conditions = append(shown.Conditions, conditions.Update(s.MachineSet.Status.Conditions, s.MachineSet.Generation, s.Now, fact)...)
	}
	shown.Conditions = append(shown.Conditions, conditions.Update(s.MachineSet.Status.Conditions, s.MachineSet.Generation, s.Now, lackingTemplate(s)...)...)
	if machines.FailedCheck(outcome) != "" && len(s.owned) < s.replicas {
		shown.Deprecated = failedPreflightStatus(s, shown)
	}
	return shown
}

// failedPreflightStatus has the condition of v1beta1 by which clients of Cluster API recognize a failed check. v1beta2 has no reason for that.
func failedPreflightStatus(s state, shown clusterv1.MachineSetStatus) *clusterv1.MachineSetDeprecatedStatus {
	created := clusterv1.Condition{
		Type: "MachinesCreated", Status: corev1.ConditionFalse, Severity: "Error", Reason: "PreflightCheckFailed",
		LastTransitionTime: conditions.Find(shown.Conditions, clusterv1.ScalingUpCondition).LastTransitionTime,
	}
	var others clusterv1.Conditions
	if last := s.MachineSet.Status.Deprecated; last != nil && last.V1Beta1 != nil {
		others = slices.DeleteFunc(contract.WithCopies(last.V1Beta1.Conditions, nil, nil), func(c clusterv1.Condition) bool { return c.Type == created.Type })
	}
	return &clusterv1.MachineSetDeprecatedStatus{V1Beta1: &clusterv1.MachineSetV1Beta1DeprecatedStatus{
		Conditions:           append(others, created),
		FullyLabeledReplicas: *shown.Replicas, ReadyReplicas: *shown.ReadyReplicas, AvailableReplicas: *shown.AvailableReplicas,
	}}
}

func scalingUpCondition(s state, outcome plan.Outcome) metav1.Condition {
	have := len(s.owned)
	if blocked := tooManyReplicas(s); blocked != nil && s.MachineSet.DeletionTimestamp == nil {
		return conditions.True(clusterv1.ScalingUpCondition, clusterv1.ScalingUpReason,
			fmt.Sprintf("Scaling from %d to %d replicas is blocked: %s", have, s.replicas, blocked.Outcome.Message))
	}
	if have >= s.replicas || s.MachineSet.DeletionTimestamp != nil {
		return conditions.False(clusterv1.ScalingUpCondition, clusterv1.NotScalingUpReason, "")
	}
	message := fmt.Sprintf("Scaling up from %d to %s", have, plan.Pluralize(s.replicas, "replica", "replicas"))
	switch {
	case s.creationDisabled:
		return conditions.True(clusterv1.ScalingUpCondition, machines.CreationDisabledReason, message+" is blocked: "+creationDisabledMessage)
	case s.LastFailure != nil:
		message += ": " + s.LastFailure.Message
	case outcome.Kind == plan.Blocked || outcome.Reason == clusterv1.PausedReason:
		message += " is blocked: " + outcome.Message
	case outcome.Kind == plan.Waiting:
		message += ": " + outcome.Message
	}
	if check := machines.FailedCheck(outcome); check != "" {
		message += fmt.Sprintf(" (the %q preflight check failed)", check)
	}
	return conditions.True(clusterv1.ScalingUpCondition, starts.ReasonOr(outcome, clusterv1.ScalingUpReason), message)
}

func scalingDownCondition(s state, outcome plan.Outcome) metav1.Condition {
	have, want := len(s.owned), s.replicas
	if s.MachineSet.DeletionTimestamp != nil {
		want = 0
	}
	if have <= want {
		return conditions.False(clusterv1.ScalingDownCondition, clusterv1.NotScalingDownReason, "")
	}
	message := fmt.Sprintf("Scaling down from %d to %s", have, plan.Pluralize(want, "replica", "replicas"))
	deleteFailed := slices.ContainsFunc(s.owned, func(m *clusterv1.Machine) bool {
		return s.LastFailure.Of(plan.Delete{Ref: plan.RefTo(machineKind, m)})
	})
	if deleteFailed {
		message += ": " + s.LastFailure.Message
	} else if outcome.Reason == volumes.AtRiskReason || outcome.Reason == hostcare.MaintenanceReason {
		message += " is blocked: " + outcome.Message
	}
	return conditions.True(clusterv1.ScalingDownCondition, clusterv1.ScalingDownReason, message)
}

func machinesReadyCondition(s state, outcome plan.Outcome) metav1.Condition {
	if outcome.Reason == completingMachinesReason && s.LastFailure != nil {
		return conditions.False(clusterv1.MachinesReadyCondition, clusterv1.NotReadyReason,
			"objects of the Machines cannot be created: "+s.LastFailure.Message)
	}
	if len(s.owned) == 0 {
		return conditions.True(clusterv1.MachinesReadyCondition, clusterv1.NoReplicasReason, "")
	}
	return conditions.Aggregate(clusterv1.MachinesReadyCondition,
		conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason},
		"Machine", clusterv1.ReadyCondition, machines.ConditionMembers(s.owned, clusterv1.ReadyCondition))
}

// machinesReportingUpToDate returns the Machines whose UpToDate condition counts, and when the next one will. The Machines of a
// standalone MachineSet do not have that condition.
func machinesReportingUpToDate(s state) (reporting []*clusterv1.Machine, recheck time.Time) {
	if s.Deployment == nil {
		return nil, time.Time{}
	}
	return conditions.Reporting(s.owned, func(m *clusterv1.Machine) []metav1.Condition { return m.Status.Conditions }, clusterv1.UpToDateCondition, s.Now)
}

func machinesUpToDateCondition(s state, outcome plan.Outcome) metav1.Condition {
	if updating := updateCondition(s, outcome); updating != nil {
		return *updating
	}
	if s.LastFailure != nil && outcome.Reason == updatingInPlaceReason {
		return conditions.False(clusterv1.MachinesUpToDateCondition, clusterv1.NotUpToDateReason,
			"the Machines cannot be updated to spec.template: "+s.LastFailure.Message)
	}
	upToDate := conditions.True(clusterv1.MachinesUpToDateCondition, clusterv1.NoReplicasReason, "")
	if reporting, _ := machinesReportingUpToDate(s); len(reporting) > 0 {
		upToDate = conditions.Aggregate(clusterv1.MachinesUpToDateCondition,
			conditions.Reasons{True: clusterv1.UpToDateReason, False: clusterv1.NotUpToDateReason, Unknown: clusterv1.UpToDateUnknownReason},
			"Machine", clusterv1.UpToDateCondition, machines.ConditionMembers(reporting, clusterv1.UpToDateCondition))
	}
	if upToDate.Status != metav1.ConditionTrue {
		return upToDate
	}
	if changes := templateChanges(s); changes != "" {
		return conditions.False(clusterv1.MachinesUpToDateCondition, machines.TemplateChangedReason, changes)
	}
	return upToDate
}
