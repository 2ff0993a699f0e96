// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/util/intstr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// ErrZeroLimits is the error for a strategy that allows no change at all.
var ErrZeroLimits = errors.New("maxSurge and maxUnavailable are both 0, so no Machine can be replaced: raise one of them")

// RolloutLimits returns the limits of a strategy as numbers of Machines. Percentages of the replicas are rounded up for
// maxSurge and down for maxUnavailable. If both become 0, maxUnavailable is 1. maxSurge is at most MaxReplicas. An error
// names the invalid field, or is ErrZeroLimits.
func RolloutLimits(strategy clusterv1.MachineDeploymentRolloutStrategy, replicas int) (maxSurge, maxUnavailable int, err error) {
	if strategy.Type == clusterv1.OnDeleteMachineDeploymentStrategyType {
		return 0, 0, nil
	}
	surge, unavailable := intstr.FromInt32(1), intstr.FromInt32(0)
	if strategy.RollingUpdate.MaxSurge != nil {
		surge = *strategy.RollingUpdate.MaxSurge
	}
	if strategy.RollingUpdate.MaxUnavailable != nil {
		unavailable = *strategy.RollingUpdate.MaxUnavailable
	}
	if maxSurge, err = scaledValue(surge, replicas, true); err != nil {
		return 0, 0, fmt.Errorf("maxSurge: %w", err)
	}
	if maxUnavailable, err = scaledValue(unavailable, replicas, false); err != nil {
		return 0, 0, fmt.Errorf("maxUnavailable: %w", err)
	}
	if isZero(surge) && isZero(unavailable) {
		return 0, 0, ErrZeroLimits
	}
	if maxSurge == 0 && maxUnavailable == 0 {
		maxUnavailable = 1
	}
	return min(maxSurge, clusterv1.MaxReplicas), min(maxUnavailable, replicas), nil
}

func isZero(value intstr.IntOrString) bool {
	count, err := scaledValue(value, 1000, true)
	return err == nil && count == 0
}

// MaxInFlight returns how many of the replicas may be remediated at the same time. A percentage is rounded down, but to at
// least 1. Without a limit it is all of them.
func MaxInFlight(limit *intstr.IntOrString, replicas int) (int, error) {
	if limit == nil {
		return replicas, nil
	}
	count, err := scaledValue(*limit, replicas, false)
	if err != nil {
		return 0, fmt.Errorf("maxInFlight: %w", err)
	}
	if limit.Type == intstr.String && !isZero(*limit) {
		count = max(count, 1)
	}
	return count, nil
}

// AboveMaximum returns the message for an object with more replicas than its kind allows; empty for any other. The API
// refuses such a number, but an earlier version or a restore may have stored it.
func AboveMaximum(replicas, maximum int) string {
	if replicas <= maximum {
		return ""
	}
	return fmt.Sprintf("spec.replicas is %d, and the maximum is %d: no Machine is created, replaced or removed until it is %d or less", replicas, maximum, maximum)
}

func scaledValue(value intstr.IntOrString, total int, roundUp bool) (int, error) {
	count, err := intstr.GetScaledValueFromIntOrPercent(&value, total, roundUp)
	if err != nil || count < 0 {
		return 0, fmt.Errorf("%q is neither a number of at least 0 nor a percentage such as 25%%", value.String())
	}
	return count, nil
}
