// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// awaitedPreparation returns the condition of the Cluster that explains why a part lacks its programs or settings; nil for other problems.
func awaitedPreparation(tree clustertree.Tree, p Problem) *Problem {
	if tree.Cluster == nil {
		return nil
	}
	cluster := clustertree.OfCluster(tree.Cluster)
	found := withStatus(cluster, configv1.SettingsAppliedCondition, metav1.ConditionFalse)
	if found == nil || len(tree.ControlPlaneMachines()) > 0 {
		found = withStatus(cluster, configv1.ProgramsAvailableCondition, metav1.ConditionFalse)
		if !nodeimages.IsBuilding(tree.Cluster) || !nodeimages.IsMissing(p.Condition.Reason) && p.Outcome.Reason != configv1.BuildingReason {
			return nil
		}
	}
	return &Problem{Object: cluster, Condition: *found, NeedsAction: conditionNeedsAction(*found)}
}

func (a analysis) withPreparation(chain Chain) Chain {
	if cause := awaitedPreparation(a.Tree, chain.root()); cause != nil && len(chain.Problems) > 0 {
		chain.Problems[len(chain.Problems)-1] = *cause
	}
	return chain
}
