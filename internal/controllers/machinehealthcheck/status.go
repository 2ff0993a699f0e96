// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

func status(s state) clusterv1.MachineHealthCheckStatus {
	allowed := remediationAllowedCondition(s)
	remaining := 0
	if allowed.Status == metav1.ConditionTrue {
		remaining = s.trigger.remaining
	}
	status := clusterv1.MachineHealthCheckStatus{
		ExpectedMachines:    new(int32(len(s.targets))),
		CurrentHealthy:      new(int32(countHealth(s.targets, healthy))),
		RemediationsAllowed: new(int32(remaining)),
		ObservedGeneration:  s.HealthCheck.Generation,
		Conditions: conditions.Update(s.HealthCheck.Status.Conditions, s.HealthCheck.Generation, s.Now,
			allowed, lifecycle.PausedCondition(false, "")),
	}
	for _, t := range s.targets {
		status.Targets = append(status.Targets, t.machine.Name)
	}
	return status
}

// keepStatusUntil returns until when the status stays unchanged while the workload cluster is unreachable, because another
// process may still reach it. Otherwise both would overwrite each other. It is zero if the status can change.
func keepStatusUntil(s state) time.Time {
	allowed := conditions.Find(s.HealthCheck.Status.Conditions, clusterv1.RemediationAllowedCondition)
	unreachable := s.precondition.reason == clusterv1.ConnectionDownReason || s.precondition.reason == clusterv1.InspectionFailedReason
	statusIsCurrent := allowed != nil && allowed.Status != metav1.ConditionUnknown && allowed.ObservedGeneration == s.HealthCheck.Generation
	if !unreachable || s.specProblem != "" || !statusIsCurrent {
		return time.Time{}
	}
	if s.HealthCheck.DeletionTimestamp != nil || s.Cluster.DeletionTimestamp != nil {
		return time.Time{}
	}
	return allowed.LastTransitionTime.Add(statusHandoverTime)
}

// previousStatus keeps the last results and updates the Paused condition.
func previousStatus(s Snapshot, paused metav1.Condition) clusterv1.MachineHealthCheckStatus {
	previous := s.HealthCheck.Status
	status := clusterv1.MachineHealthCheckStatus{
		ExpectedMachines: previous.ExpectedMachines, CurrentHealthy: previous.CurrentHealthy, RemediationsAllowed: previous.RemediationsAllowed,
		Targets: previous.Targets, ObservedGeneration: s.HealthCheck.Generation,
	}
	if allowed := conditions.Find(previous.Conditions, clusterv1.RemediationAllowedCondition); allowed != nil {
		status.Conditions = append(status.Conditions, *allowed)
	}
	status.Conditions = append(status.Conditions,
		conditions.Update(previous.Conditions, s.HealthCheck.Generation, s.Now, paused)...)
	return status
}

// remediationAllowedCondition shows whether an unhealthy Machine would be remediated, and the last failure.
func remediationAllowedCondition(s state) metav1.Condition {
	condition := allowedCondition(s)
	var messages []string
	if condition.Message != "" {
		messages = append(messages, condition.Message)
	}
	if s.expressionProblem != "" {
		messages = append(messages, s.expressionProblem)
	}
	messages = append(messages, s.checkedByOthers...)
	if s.LastFailure != nil {
		messages = append(messages, fmt.Sprintf("%s failed: %s", s.LastFailure.Action, s.LastFailure.Message))
	}
	condition.Message = strings.Join(messages, "; ")
	return condition
}

func allowedCondition(s state) metav1.Condition {
	const conditionType = clusterv1.RemediationAllowedCondition
	switch {
	case s.HealthCheck.DeletionTimestamp != nil:
		return conditions.False(conditionType, clusterv1.DeletingReason, "the MachineHealthCheck is being deleted")
	case s.Cluster != nil && s.Cluster.DeletionTimestamp != nil:
		return conditions.False(conditionType, clusterv1.DeletingReason, fmt.Sprintf("Cluster %s is being deleted", s.Cluster.Name))
	case s.specProblem != "":
		return conditions.False(conditionType, invalidSpecReason, s.specProblem)
	case !s.precondition.ok:
		return conditions.Unknown(conditionType, s.precondition.reason, s.precondition.message)
	case !s.trigger.allowed:
		return conditions.False(conditionType, s.trigger.reason, s.trigger.message)
	case s.templateProblem != "":
		return conditions.False(conditionType, clusterv1.RemediationTemplateNotFoundReason, s.templateProblem)
	default:
		return conditions.True(conditionType, clusterv1.RemediationAllowedReason, "")
	}
}
