// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

func allConditions(s state, outcome plan.Outcome) []metav1.Condition {
	have, want := int(s.counted.Replicas), s.replicas
	if s.Pool.DeletionTimestamp != nil {
		want = 0
	}
	obstacle := ""
	switch {
	case s.LastFailure != nil:
		obstacle = fmt.Sprintf("; %s failed: %s", s.LastFailure.Action, s.LastFailure.Message)
	case outcome.Kind == plan.Blocked, slices.Contains([]string{clusterv1.PausedReason, "ClusterNotFound", "ControlPlaneNotStable", clusterv1.ObjectDoesNotExistReason}, outcome.Reason):
		obstacle = "; " + outcome.Message
	}
	// The reasons of these conditions are named after their types.
	activity := func(conditionType string, active bool, message string) metav1.Condition {
		if active {
			return conditions.True(conditionType, conditionType, message+obstacle)
		}
		return conditions.False(conditionType, "Not"+conditionType, "")
	}
	scaling := fmt.Sprintf("from %d to %s", have, plan.Pluralize(want, "replica", "replicas"))
	rollingOut := activity(clusterv1.RollingOutCondition, s.counted.outdated > 0,
		"Replacing "+plan.Pluralize(s.counted.outdated, "outdated replica", "outdated replicas"))
	infrastructure := infrastructureReadyCondition(s)
	if s.counted.outdated > 0 && windows.IsHold(infrastructure.Reason) {
		rollingOut.Reason, rollingOut.Message = infrastructure.Reason, rollingOut.Message+"; "+infrastructure.Message
	}
	return append([]metav1.Condition{
		availableCondition(s, obstacle), bootstrapReadyCondition(s), infrastructure,
		machinesReadyCondition(s), machinesUpToDateCondition(s), rollingOut,
		activity(clusterv1.ScalingUpCondition, have < want, "Scaling up "+scaling),
		activity(clusterv1.ScalingDownCondition, have > want, "Scaling down "+scaling),
		machines.RemediatingCondition(s.owned),
		lifecycle.DeletingCondition(s.Pool, lifecycle.DeletingReason(outcome), outcome.Message, s.LastFailure),
		lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, s.Pool)),
	}, machines.RepeatIgnoredFields(s.Bootstrap.Object)...)
}

func availableCondition(s state, obstacle string) metav1.Condition {
	switch {
	case s.Pool.DeletionTimestamp != nil:
		return conditions.False(clusterv1.AvailableCondition, clusterv1.NotAvailableReason, "the MachinePool is being deleted")
	case int(s.counted.Available) < s.replicas:
		return conditions.False(clusterv1.AvailableCondition, clusterv1.NotAvailableReason, fmt.Sprintf("%d of %d replicas are available%s", s.counted.Available, s.replicas, obstacle))
	default:
		return conditions.True(clusterv1.AvailableCondition, clusterv1.AvailableReason, strings.TrimPrefix(obstacle, "; "))
	}
}

func bootstrapReadyCondition(s state) metav1.Condition {
	if !s.template.Bootstrap.ConfigRef.IsDefined() {
		return conditions.True(clusterv1.BootstrapConfigReadyCondition, clusterv1.DataSecretProvidedReason, "")
	}
	return mirroredCondition(clusterv1.BootstrapConfigReadyCondition, s.config, bootstrapProblem(s), hasBootstrapData(s), "has not provided the bootstrap data yet")
}

func infrastructureReadyCondition(s state) metav1.Condition {
	return mirroredCondition(clusterv1.InfrastructureReadyCondition, s.infrastructure, referenceProblem(s, s.Infrastructure, s.template.InfrastructureRef),
		s.provisioned(),
		lifecycle.NotProvisioned(s.Pool.DeletionTimestamp != nil))
}

// mirroredCondition copies the Ready condition of an object. It is True only if the object is also initialized.
func mirroredCondition(conditionType string, object *contract.Object, problem *plan.Decision, initialized bool, notInitialized string) metav1.Condition {
	if problem != nil {
		return conditions.False(conditionType, problem.Outcome.Reason, problem.Outcome.Message)
	}
	switch mirror, reported := object.Mirror(clusterv1.ReadyCondition, conditionType); {
	case reported && (initialized || mirror.Status != metav1.ConditionTrue):
		return mirror
	case initialized:
		return conditions.True(conditionType, clusterv1.ReadyReason, "")
	default:
		return conditions.False(conditionType, clusterv1.NotReadyReason, fmt.Sprintf("%s %s %s", object.GetKind(), object.GetName(), notInitialized))
	}
}

func machinesReadyCondition(s state) metav1.Condition {
	const conditionType = clusterv1.MachinesReadyCondition
	switch {
	case s.counted.Replicas == 0:
		return conditions.True(conditionType, clusterv1.NoReplicasReason, "")
	case s.hasMachines:
		return conditions.Aggregate(conditionType, conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason},
			machineKind.Kind, clusterv1.ReadyCondition, machines.ConditionMembers(s.owned, clusterv1.ReadyCondition))
	case !s.Nodes.OK():
		return conditions.Unknown(conditionType, clusterv1.ReadyUnknownReason, "the Nodes cannot be read: "+s.Nodes.Err)
	case s.counted.Ready < s.counted.Replicas:
		return conditions.False(conditionType, clusterv1.NotReadyReason, fmt.Sprintf("%d of %d hosts have a Ready Node", s.counted.Ready, s.counted.Replicas))
	default:
		return conditions.True(conditionType, clusterv1.ReadyReason, "")
	}
}

func machinesUpToDateCondition(s state) metav1.Condition {
	const conditionType = clusterv1.MachinesUpToDateCondition
	switch {
	case s.counted.Replicas == 0:
		return conditions.True(conditionType, clusterv1.NoReplicasReason, "")
	case s.counted.outdated == 0:
		return conditions.True(conditionType, clusterv1.UpToDateReason, "")
	case !s.hasMachines:
		return conditions.False(conditionType, clusterv1.NotUpToDateReason, plan.Pluralize(s.counted.outdated, "Node does", "Nodes do")+" not run "+s.template.Version)
	}
	members := make([]conditions.Member, len(s.owned))
	for i, machine := range s.owned {
		members[i] = conditions.Member{Name: machine.Name, Condition: new(upToDateCondition(s, machine))}
	}
	return conditions.Aggregate(conditionType, conditions.Reasons{True: clusterv1.UpToDateReason, False: clusterv1.NotUpToDateReason, Unknown: clusterv1.UpToDateUnknownReason},
		machineKind.Kind, clusterv1.UpToDateCondition, members)
}
