// SPDX-License-Identifier: Apache-2.0

package contract

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// ConditionCopy is a condition that is also stored in status.deprecated.v1beta1.conditions, under its type in v1beta1.
type ConditionCopy struct{ Type, OldType string }

// Providers such as Metal3 read objects in v1beta2 and wait for these old conditions there. See docs/adr/0041.
var (
	ClusterCopies = []ConditionCopy{
		{clusterv1.InfrastructureReadyCondition, clusterv1.InfrastructureReadyCondition},
		{clusterv1.ControlPlaneInitializedCondition, clusterv1.ControlPlaneInitializedCondition},
		{clusterv1.ControlPlaneAvailableCondition, "ControlPlaneReady"},
	}
	MachineCopies = []ConditionCopy{
		{clusterv1.BootstrapConfigReadyCondition, "BootstrapReady"},
		{clusterv1.InfrastructureReadyCondition, clusterv1.InfrastructureReadyCondition},
	}
)

// Limits of the API for a condition of v1beta1.
const maxOldReason, maxOldMessage = 256, 10240

// WithCopies returns the stored old conditions with current copies. A copy has only the status and its time, so it never
// changes without its source. The list is applied as a whole and therefore includes the conditions of other writers.
func WithCopies(stored clusterv1.Conditions, current []metav1.Condition, copies []ConditionCopy) clusterv1.Conditions {
	next := append(make(clusterv1.Conditions, 0, len(stored)+len(copies)), stored...)
	for i := range next {
		// The schema of v1beta1 allows longer texts, with which the API would refuse the whole status.
		next[i].Reason, next[i].Message = truncate(next[i].Reason, maxOldReason), truncate(next[i].Message, maxOldMessage)
	}
	for _, one := range copies {
		at := slices.IndexFunc(current, func(c metav1.Condition) bool { return c.Type == one.Type })
		if at < 0 {
			continue
		}
		source := current[at]
		old := clusterv1.Condition{Type: clusterv1.ConditionType(one.OldType), Status: corev1.ConditionStatus(source.Status), LastTransitionTime: source.LastTransitionTime}
		if i := slices.IndexFunc(next, func(c clusterv1.Condition) bool { return c.Type == old.Type }); i >= 0 {
			next[i] = old
		} else {
			next = append(next, old)
		}
	}
	return next
}
