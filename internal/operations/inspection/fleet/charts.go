// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Chart describes a HelmChartProxy, or one of its releases under the name of its Cluster.
type Chart struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Version   string `json:"version,omitempty"`
	State     string `json:"state"`
	Tone      Tone   `json:"tone"`
	Message   string `json:"message,omitempty"`
	// Why is set for a chart that needs action.
	Why      *Why    `json:"why,omitempty"`
	Releases []Chart `json:"releases,omitempty"`
}

// Charts returns all charts by "namespace/name".
func (f *Fleet) Charts() map[string]Chart {
	all, releases := map[string]Chart{}, map[string][]Chart{}
	for _, release := range typedObjects[helmv1.HelmReleaseProxy](f, charts.ReleaseKind.GroupKind()) {
		one, key := DescribeChart(release, release.Status.Conditions), release.Namespace+"/"+charts.ChartOf(release)
		one.Name, one.Version = release.Spec.ClusterRef.Name, release.Spec.Version
		releases[key] = append(releases[key], one)
	}
	for key, chart := range typedObjects[helmv1.HelmChartProxy](f, chartKind) {
		one := DescribeChart(chart, chart.Status.Conditions)
		one.Version, one.Releases = chart.Spec.Version, releases[key]
		slices.SortFunc(one.Releases, func(a, b Chart) int { return cmp.Compare(a.Name, b.Name) })
		if one.Tone == Bad {
			one.Why = new(explain(remedy.Advisor{}, clustertree.OfUnstructured(plan.LiveObject(charts.ChartKind, chart))))
		} else if slices.ContainsFunc(one.Releases, func(release Chart) bool { return release.Tone == Bad }) {
			one.Tone = Bad
		}
		all[key] = one
	}
	return all
}

// DescribeChart returns the state of a chart or a release.
func DescribeChart(object metav1.Object, all []metav1.Condition) Chart {
	c := Chart{Namespace: object.GetNamespace(), Name: object.GetName(), State: "Pending", Tone: Busy}
	ready := conditions.Find(all, clusterv1.ReadyCondition)
	if ready == nil || ready.ObservedGeneration != object.GetGeneration() {
		return c
	}
	c.State, c.Message = ready.Reason, phrase.OneLine(ready.Message)
	switch {
	case ready.Status == metav1.ConditionTrue:
		c.Tone = Good
	case ready.Reason == clusterv1.PausedReason:
		c.Tone = Neutral
	case diagnosis.IsBlocked(all):
		c.Tone = Bad
	}
	return c
}
