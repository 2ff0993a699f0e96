// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

func status(s SetSnapshot) addonsv1.ClusterResourceSetStatus {
	return addonsv1.ClusterResourceSetStatus{
		ObservedGeneration: s.Set.Generation,
		Conditions: conditions.Update(s.Set.Status.Conditions, s.Set.Generation, s.Now,
			resourcesAppliedCondition(s),
			lifecycle.PausedCondition(lifecycle.Paused(nil, s.Set)),
		),
	}
}

func resourcesAppliedCondition(s SetSnapshot) metav1.Condition {
	const conditionType = addonsv1.ResourcesAppliedCondition
	if reason, problem := contentProblem(s); problem != "" {
		return conditions.False(conditionType, reason, problem)
	}
	if waiting := pendingClusters(s); waiting != "" {
		return conditions.False(conditionType, addonsv1.NotAppliedReason, waiting)
	}
	return conditions.True(conditionType, addonsv1.AppliedReason, "")
}
