// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func status(s Snapshot, outcome plan.Outcome) helmv1.HelmChartProxyStatus {
	specs := conditions.False(helmv1.HelmReleaseProxySpecsUpToDateCondition, outcome.Reason, outcome.Message)
	if outcome.Kind == plan.Converged {
		specs.Status = metav1.ConditionTrue
	} else if s.Failure != nil {
		specs.Message = s.Failure.Action + ": " + s.Failure.Message
	}
	var members []conditions.Member
	for _, t := range s.Targets {
		if t.Release != nil {
			members = append(members, conditions.Member{Name: t.Release.Name, Condition: charts.Readiness(t.Release)})
		}
	}
	reasons := conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason}
	releases := conditions.Aggregate(helmv1.HelmReleaseProxiesReadyCondition, reasons, helmv1.HelmReleaseProxyKind, clusterv1.ReadyCondition, members)
	ready := specs
	if specs.Status == metav1.ConditionTrue {
		ready = releases
	}
	ready.Type = clusterv1.ReadyCondition
	paused := lifecycle.PausedCondition(lifecycle.Paused(nil, s.Chart))
	return helmv1.HelmChartProxyStatus{
		Conditions:       conditions.Update(s.Chart.Status.Conditions, s.Chart.Generation, s.Now, ready, specs, releases, paused),
		MatchingClusters: matching(s), ObservedGeneration: s.Chart.Generation,
	}
}

func matching(s Snapshot) (selected []corev1.ObjectReference) {
	for _, t := range s.Targets {
		if t.Selected {
			selected = append(selected, clusterReference(t.Cluster))
		}
	}
	return selected
}

func remaining(_ Snapshot, status helmv1.HelmChartProxyStatus) string {
	if conditions.HasStatus(status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue) {
		return ""
	}
	return "not all releases are up to date and ready"
}
