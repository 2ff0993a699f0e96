// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/health"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// checkExpressions applies unhealthyExpressions. The node is nil if there is none, or if it cannot be checked yet.
func checkExpressions(s Snapshot, node *Node, t target) target {
	for i, watched := range s.HealthCheck.Spec.Checks.UnhealthyExpressions {
		if t.health == unhealthy || machines.Deleting(t.machine) {
			break
		}
		expression := health.Compile(watched.Expression)
		result, err := expression.Evaluate(nodeConditions(s, node, t.machine), machineConditions(s, t.machine), s.Now)
		t.recheck = plan.Earliest(t.recheck, result.Recheck)
		reason, problem := clusterv1.UnhealthyMachineReason, cmp.Or(watched.Message, fmt.Sprintf("%.300s", watched.Expression))
		if expression.UsesNode {
			reason = clusterv1.UnhealthyNodeReason
		}
		switch {
		case err != nil:
			t.expressionProblem = cmp.Or(t.expressionProblem, health.Problem(i, err))
		case result.TrueAt.Equal(s.Now):
			t = t.unhealthyBecause(reason, problem)
		case !result.TrueAt.IsZero():
			t = t.unhealthyFrom(result.TrueAt, problem)
		}
	}
	return t
}

// findExpressionProblem names the first expression that does not compile, or that has failed for a Machine.
func findExpressionProblem(healthCheck *clusterv1.MachineHealthCheck, targets []target) string {
	if problems := health.Problems(healthCheck.Spec.Checks.UnhealthyExpressions); len(problems) > 0 {
		return "spec." + problems[0]
	}
	if i := slices.IndexFunc(targets, func(t target) bool { return t.expressionProblem != "" }); i >= 0 {
		return "spec." + targets[i].expressionProblem
	}
	return ""
}

func nodeConditions(s Snapshot, node *Node, machine *clusterv1.Machine) health.Conditions {
	if node == nil {
		return nil
	}
	return func(conditionType string) health.Condition {
		i := slices.IndexFunc(node.Conditions, func(c corev1.NodeCondition) bool { return string(c.Type) == conditionType })
		if i < 0 {
			return health.Condition{}
		}
		found, notBefore := node.Conditions[i], time.Time{}
		if found.Type == corev1.NodeReady && found.Status != corev1.ConditionTrue {
			notBefore = notReadySince(s, machine)
		}
		return timed(s, health.Condition{Status: string(found.Status), Reason: found.Reason, Since: found.LastTransitionTime.Time}, notBefore)
	}
}

func machineConditions(s Snapshot, machine *clusterv1.Machine) health.Conditions {
	return func(conditionType string) health.Condition {
		notBefore, counts := countsSince(machine, conditionType)
		switch found := conditions.Find(machine.Status.Conditions, conditionType); {
		case !counts, found != nil && describesConnection(found):
			return health.Condition{Unreliable: true}
		case found == nil:
			// Without Ready, the Machine is new, or has lost its status in a move or a restore.
			return health.Condition{Unreliable: conditions.Find(machine.Status.Conditions, clusterv1.ReadyCondition) == nil}
		default:
			return timed(s, health.Condition{Status: string(found.Status), Reason: found.Reason, Since: found.LastTransitionTime.Time}, notBefore)
		}
	}
}

// timed gives the durations in expressions the rules of all other timeouts.
func timed(s Snapshot, condition health.Condition, notBefore time.Time) health.Condition {
	since := latest(condition.Since, notBefore)
	condition.Confirmed = func(timeout time.Duration) time.Time { return unhealthyAt(s, since, timeout) }
	return condition
}
