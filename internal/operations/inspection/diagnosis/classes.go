// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// ClassState describes the most important condition of a class in a few words.
func ClassState(class *clusterv1.ClusterClass) string {
	if class.DeletionTimestamp != nil {
		return "terminating when no cluster uses it"
	}
	for _, problem := range []string{clusterv1.VariablesReadyCondition, clusterv1.ValidCondition, clusterv1.RefVersionsUpToDateCondition} {
		if conditions.HasStatus(class.Status.Conditions, problem, metav1.ConditionFalse) {
			return problem + " is False"
		}
	}
	if IsBlocked(class.Status.Conditions) || conditions.HasStatus(class.Status.Conditions, clusterv1.RollingOutCondition, metav1.ConditionUnknown) {
		return "blocked"
	}
	if conditions.HasStatus(class.Status.Conditions, clusterv1.RollingOutCondition, metav1.ConditionTrue) {
		return "changing its clusters"
	}
	return "ready"
}
