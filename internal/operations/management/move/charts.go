// SPDX-License-Identifier: Apache-2.0

package move

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
)

// otherChartSetting returns an annotation by which two charts or policies with equal specs treat a Cluster differently; empty if there is none.
func otherChartSetting(a, b *object) string {
	// Without the record, the target would continue waves that a deleted Cluster has stopped.
	open := a.GetAnnotations()[waves.RecordAnnotation]
	if open != b.GetAnnotations()[waves.RecordAnnotation] && open != "" && hasStoppedWave(a) {
		return waves.RecordAnnotation
	}
	for _, name := range []string{
		helmv1.KeepReleaseAnnotation, helmv1.ResolvedAnnotation, waves.MaxChangingAnnotation, waves.FirstAnnotation, waves.MinHealthyAnnotation,
	} {
		if is(a, charts.ChartKind) && a.GetAnnotations()[name] != b.GetAnnotations()[name] {
			return name
		}
	}
	return ""
}

// hasStoppedWave also reads the pending patches of a policy, whose condition has only the reason of the first.
func hasStoppedWave(o *object) bool {
	return slices.ContainsFunc([]string{"conditions", "patches"}, func(field string) bool {
		list, _, _ := unstructured.NestedSlice(o.Object, "status", field)
		return slices.ContainsFunc(list, func(item any) bool {
			entry, _ := item.(map[string]any)
			return entry["reason"] == waves.StoppedReason
		})
	})
}

func isChangingChart(o *object) bool {
	return is(o, charts.ChartKind) && findCondition(o, helmv1.HelmReleaseProxySpecsUpToDateCondition)["status"] == "False"
}

// repositoriesOf returns the repoURL of a unit's charts by their names.
func repositoriesOf(u *unit) map[string]string {
	found := map[string]string{}
	for _, chart := range ofKind(u.shared, charts.ChartKind) {
		found[chart.GetName()] = text(chart.Object, "spec", "repoURL")
	}
	return found
}
