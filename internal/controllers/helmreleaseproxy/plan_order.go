// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// conflict keeps two objects from upgrading one release in turn. The one that is there already wins, then the older one.
func conflict(s Snapshot, place charts.Place) (_ plan.Decision, conflicts bool) {
	own, _ := charts.RecordOf(s.Release) // decide has checked it
	for _, other := range s.Others {
		if record, _ := charts.RecordOf(other); record.Place != place {
			continue
		}
		if other.DeletionTimestamp != nil {
			return plan.Wait(helmv1.WaitingForDependencyReason, "waiting for the removal of HelmReleaseProxy "+other.Name+", which has the same release"), true
		}
		if own.Place != place || compareAge(other, s.Release) < 0 {
			return plan.Block(helmv1.ReleaseConflictReason,
				fmt.Sprintf("HelmReleaseProxy %s manages release %s already; choose another releaseName, or remove one of the two charts", other.Name, place)), true
		}
	}
	return plan.Decision{}, false
}

func waitForDependencies(s Snapshot) (_ plan.Decision, waits bool) {
	if s.pending() && s.State.Mark == charts.Mark(s.Release.Spec) { // it was its turn before the interruption
		return plan.Decision{}, false
	}
	for _, name := range s.Release.Spec.DependsOn {
		chart, i := s.Charts[name], slices.IndexFunc(s.Others, func(other *helmv1.HelmReleaseProxy) bool { return charts.ChartOf(other) == name })
		switch {
		case !s.applies(chart):
			return plan.Block(helmv1.WaitingForDependencyReason,
				fmt.Sprintf("HelmChartProxy %s does not exist or does not select Cluster %s; change that, or remove it from dependsOn", name, s.Cluster.Name)).
				For(helmv1.HelmChartProxyKind, name), true
		case i < 0 || !charts.Ready(s.Others[i]):
			return plan.Wait(helmv1.WaitingForDependencyReason, "waiting for the release of HelmChartProxy "+name+" to be ready").AsPlanned(), true
		case !s.absent() && slices.Contains(s.Outdated, name): // a missing release does not wait for the waves of another chart
			return plan.Wait(helmv1.WaitingForDependencyReason, "waiting for the change of HelmChartProxy "+name+" to reach this Cluster").AsPlanned(), true
		}
	}
	return plan.Decision{}, false
}

// firstDependent returns a release that has to be uninstalled first; nil if there is none. A cycle has no order.
func firstDependent(s Snapshot) *helmv1.HelmReleaseProxy {
	own := charts.ChartOf(s.Release)
	dependsOn := map[string][]string{own: s.Release.Spec.DependsOn}
	for _, other := range s.Others {
		dependsOn[charts.ChartOf(other)] = other.Spec.DependsOn
	}
	for _, other := range s.Others {
		if needs(other, s.Release) && charts.Path(dependsOn, own, charts.ChartOf(other)) == nil {
			return other
		}
	}
	return nil
}

// othersWait reports whether the end of an operation starts another one. Helm then waits until the objects are ready, or gone.
func othersWait(s Snapshot, verb charts.Verb) bool {
	if verb == charts.Uninstall {
		return len(s.Release.Spec.DependsOn) > 0
	}
	for _, chart := range s.Charts {
		if slices.Contains(chart.Spec.DependsOn, charts.ChartOf(s.Release)) && s.applies(chart) {
			return true
		}
	}
	return metav1.HasAnnotation(s.Release.ObjectMeta, helmv1.WaveAnnotation)
}
