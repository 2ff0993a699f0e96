// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// chartProblem returns the condition Ready of a chart or release if it is false. These kinds also report their deletion in it.
func chartProblem(object clustertree.Object) *metav1.Condition {
	if !clustertree.IsOfCharts(object.Kind) {
		return nil
	}
	return withStatus(object, clusterv1.ReadyCondition, metav1.ConditionFalse)
}

func (a analysis) chartIsBlocked(object clustertree.Object) bool {
	return chartProblem(object) != nil && isBlocked(a.Tree, object)
}

// explainsCluster reports whether a release can be the root cause for its Cluster. A Cluster with a problem of its own can only be
// waiting for a first installation, as of its Pod network.
func explainsCluster(release, cluster clustertree.Object) bool {
	_, installed := release.GetAnnotations()[helmv1.InstalledAnnotation]
	return isReady(cluster) || !installed && withStatus(cluster, clusterv1.AvailableCondition, metav1.ConditionTrue) == nil
}

func (a analysis) releases(cluster clustertree.Object) []clustertree.Object {
	return slices.DeleteFunc(each(a.Releases, clustertree.Of), func(release clustertree.Object) bool { return !explainsCluster(release, cluster) })
}

// blockedCharts returns the charts of a Cluster that make no progress, as in a stopped wave, and the failed releases that no finding names.
func blockedCharts(tree clustertree.Tree, cluster clustertree.Object) (warnings []Problem) {
	if cluster.Kind != clusterv1.ClusterKind || cluster.GetDeletionTimestamp() != nil {
		return nil
	}
	for _, object := range each(slices.Concat(tree.Releases, tree.Charts), clustertree.Of) {
		reported := object.Kind == helmv1.HelmReleaseProxyKind && (len(object.Outcomes) > 0 || explainsCluster(object, cluster))
		if !reported && (analysis{tree}).chartIsBlocked(object) {
			warnings = append(warnings, Problem{Object: object, Condition: *chartProblem(object), NeedsAction: true, Outcome: HeldBy(tree, object, outcomes.Blocked)})
		}
	}
	return warnings
}
