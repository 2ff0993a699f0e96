// SPDX-License-Identifier: Apache-2.0

// Package reconciling decides whether an object has reached its spec, for the condition Reconciling. Tools that use kstatus, such as Flux,
// know none of Cluster API's conditions, and take an object without this one as healthy.
package reconciling

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// ReconciledReason means that an object has reached its spec.
const ReconciledReason = "Reconciled"

// Object has conditions.
type Object interface {
	metav1.Object
	GetConditions() []metav1.Condition
}

// Condition returns Reconciling. The message of remaining work must not change more often than the rest of the status, or it costs writes.
func Condition(object Object, remaining string, outcome plan.OutcomeKind, now time.Time) metav1.Condition {
	last := conditions.Find(object.GetConditions(), clusterv1.ReconcilingCondition)
	reached := last != nil && last.Status == metav1.ConditionFalse && last.ObservedGeneration == object.GetGeneration()
	next := conditions.True(clusterv1.ReconcilingCondition, clusterv1.ProgressingReason, remaining)
	_, isClass := object.(*clusterv1.ClusterClass)
	switch {
	case remaining != "":
	case outcome == plan.Blocked && !isClass: // Flux waits for a class before it applies the missing templates
		next.Message = "its controller is blocked; slipway why shows the cause"
	case outcome == plan.Acting && !reached:
		// The status is written before the actions. Later actions, such as the renewal of a kubeconfig, belong to no change.
		next.Message = "its controller is applying the spec"
	default:
		next = conditions.False(clusterv1.ReconcilingCondition, ReconciledReason, "")
	}
	return conditions.Update(object.GetConditions(), object.GetGeneration(), now, next)[0]
}

// byConditions returns the remaining work that conditions show; empty if there is none. A pause counts, because the
// controllers do not compare a paused object with its spec.
func byConditions(list []metav1.Condition) string {
	for _, activity := range []string{
		clusterv1.DeletingCondition, clusterv1.PausedCondition, clusterv1.RollingOutCondition, clusterv1.ScalingUpCondition, clusterv1.ScalingDownCondition,
	} {
		if conditions.HasStatus(list, activity, metav1.ConditionTrue) {
			return activity + " is True"
		}
	}
	if available := conditions.Find(list, clusterv1.AvailableCondition); available != nil && available.Status != metav1.ConditionTrue {
		return fmt.Sprintf("%s is %s", available.Type, available.Status)
	}
	return ""
}

// OfGroup is byConditions for a group of machines, whose counters must also equal the desired number. Providers may omit any of them.
func OfGroup(list []metav1.Condition, desired *int32, counters ...*int32) string {
	if remaining := byConditions(list); remaining != "" || desired == nil {
		return remaining
	}
	for _, counter := range counters {
		if ptr.Deref(counter, *desired) != *desired {
			return "not all machines are up to date and available"
		}
	}
	return ""
}

// TopologyIsApplied reports whether a condition TopologyReconciled leaves its controller nothing to do.
func TopologyIsApplied(reconciled metav1.Condition) bool {
	return reconciled.Status == metav1.ConditionTrue ||
		reconciled.Reason == clusterv1.MachineDeploymentsUpgradeDeferredReason || reconciled.Reason == clusterv1.MachinePoolsUpgradeDeferredReason
}
