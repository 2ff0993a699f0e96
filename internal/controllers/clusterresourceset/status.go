// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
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
	if _, content := contentProblem(s); content.Problem != "" {
		return conditions.False(conditionType, content.Reason, content.Problem)
	}
	if outcome := awaitClusters(s).Outcome; outcome.Kind != plan.Converged {
		return conditions.False(conditionType, outcome.Reason, outcome.Message)
	}
	return conditions.True(conditionType, addonsv1.AppliedReason, "")
}
