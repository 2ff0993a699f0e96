// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"fmt"
	"math"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const invalidSpecReason = "InvalidSpec"

// trigger is the result of spec.remediation.triggerIf.
type trigger struct {
	allowed         bool
	reason, message string
	// passes is true if the limit is exceeded only with Machines that start, or whose timeouts still run.
	passes bool
	// remaining is how many more Machines may become unhealthy.
	remaining int
}

func evaluateTrigger(healthCheck *clusterv1.MachineHealthCheck, targets []target) trigger {
	total := len(targets)
	count := total - countHealth(targets, healthy)
	low, high, problem := triggerLimits(healthCheck, total)
	if problem != "" {
		return trigger{reason: invalidSpecReason, message: problem}
	}
	limit := "unhealthyInRange is " + healthCheck.Spec.Remediation.TriggerIf.UnhealthyInRange
	if healthCheck.Spec.Remediation.TriggerIf.UnhealthyInRange == "" {
		limit = fmt.Sprintf("unhealthyLessThanOrEqualTo allows %d", high)
	}
	message := fmt.Sprintf("%d of %s not healthy (%s), and spec.remediation.triggerIf.%s", count, plan.Pluralize(total, "Machine is", "Machines are"), joinNames(notHealthyNames(targets)), limit)
	switch {
	case count > high && countHealth(targets, unhealthy) == 0:
		return trigger{reason: clusterv1.TooManyUnhealthyReason, message: message + ": none is remediated until more of them are healthy"}
	case count > high:
		return trigger{reason: clusterv1.TooManyUnhealthyReason, message: message + ": none is remediated; look for a common cause, or raise the limit",
			passes: countHealth(targets, unhealthy) <= high}
	case count < low && countHealth(targets, unhealthy) > 0:
		return trigger{reason: clusterv1.TooFewUnhealthyReason, message: message + ": none is remediated yet; delete one to replace it, or lower the limit", remaining: high - count}
	default:
		return trigger{allowed: true, reason: clusterv1.RemediationAllowedReason, remaining: high - count}
	}
}

// triggerLimits returns how many Machines have to be not healthy, at least and at most, for remediation. problem explains an
// invalid field.
func triggerLimits(healthCheck *clusterv1.MachineHealthCheck, total int) (low, high int, problem string) {
	triggerIf := healthCheck.Spec.Remediation.TriggerIf
	if triggerIf.UnhealthyInRange != "" {
		if _, err := fmt.Sscanf(triggerIf.UnhealthyInRange, "[%d-%d]", &low, &high); err != nil || low < 0 || high < low {
			return 0, 0, fmt.Sprintf("spec.remediation.triggerIf.unhealthyInRange is %q; write it as [3-5], with the smaller number first", triggerIf.UnhealthyInRange)
		}
		return low, high, ""
	}
	limit := triggerIf.UnhealthyLessThanOrEqualTo
	if limit == nil {
		return 0, total, ""
	}
	high, err := intstr.GetScaledValueFromIntOrPercent(limit, total, false)
	if err != nil || high < 0 {
		return 0, 0, fmt.Sprintf("spec.remediation.triggerIf.unhealthyLessThanOrEqualTo is %q; write a number of at least 0, or a percentage such as 40%%", limit.String())
	}
	return 0, min(high, math.MaxInt32), ""
}

// findSpecProblem explains an invalid spec. The API rejects such a spec, but an earlier version or a restore may have stored it.
func findSpecProblem(healthCheck *clusterv1.MachineHealthCheck) string {
	selector, err := metav1.LabelSelectorAsSelector(&healthCheck.Spec.Selector)
	switch {
	case err != nil:
		return fmt.Sprintf("spec.selector is invalid: %v", err)
	case selector.Empty():
		return "spec.selector is empty and would select all Machines; add a label of the Machines to check"
	}
	_, _, problem := triggerLimits(healthCheck, 1)
	return problem
}

func notHealthyNames(targets []target) []string {
	var names []string
	for _, t := range targets {
		if t.health != healthy {
			names = append(names, t.machine.Name)
		}
	}
	return names
}

func notHealthyMessages(targets []target) []string {
	var messages []string
	for _, t := range targets {
		if t.health != healthy {
			messages = append(messages, fmt.Sprintf("Machine %s: %s", t.machine.Name, t.message))
		}
	}
	return messages
}

// maxNamed is how many Machines a message names.
const maxNamed = 3

func joinMessages(messages []string) string {
	return plan.JoinFirst(messages, maxNamed, "; ")
}

func joinNames(names []string) string {
	return plan.JoinFirst(slices.Sorted(slices.Values(names)), maxNamed, ", ")
}
