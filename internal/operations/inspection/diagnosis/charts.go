// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

var chartReasons = []string{
	helmv1.WaveStoppedReason, helmv1.InvalidWavesReason, helmv1.ValueParsingFailedReason, helmv1.ClusterSelectionFailedReason, helmv1.DependencyCycleReason,
	helmv1.ContentUnavailableReason, helmv1.HelmInstallOrUpgradeFailedReason, helmv1.HelmReleaseDeletionFailedReason, helmv1.ReleaseConflictReason,
}

// ChartNeedsAction reports whether a condition of a HelmChartProxy or HelmReleaseProxy probably remains until a user acts.
func ChartNeedsAction(condition metav1.Condition) bool {
	// The first question to a repository has the same reason as its failure.
	return slices.Contains(chartReasons, condition.Reason) ||
		condition.Reason == helmv1.ChartVersionUnknownReason && !strings.HasPrefix(condition.Message, "asking ")
}

// chartProblem returns the condition Ready of a chart or release if it is false. These kinds also report their deletion in it.
func chartProblem(object clustertree.Object) *metav1.Condition {
	if !clustertree.IsOfCharts(object.Kind) {
		return nil
	}
	return withStatus(object, clusterv1.ReadyCondition, metav1.ConditionFalse)
}

func chartIsBlocked(object clustertree.Object) bool {
	problem := chartProblem(object)
	return problem != nil && ChartNeedsAction(*problem)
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

// blockedCharts returns the charts of a Cluster that make no progress, as in a stopped wave, and the failed releases that are no root cause.
func blockedCharts(tree clustertree.Tree, cluster clustertree.Object) (warnings []Problem) {
	if cluster.Kind != clusterv1.ClusterKind || cluster.GetDeletionTimestamp() != nil {
		return nil
	}
	for _, object := range each(slices.Concat(tree.Releases, tree.Charts), clustertree.Of) {
		if chartIsBlocked(object) && (object.Kind == helmv1.HelmChartProxyKind || !explainsCluster(object, cluster)) {
			warnings = append(warnings, Problem{Object: object, Condition: *chartProblem(object), NeedsAction: true})
		}
	}
	return warnings
}
