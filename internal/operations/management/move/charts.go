// SPDX-License-Identifier: Apache-2.0

package move

import (
	"fmt"
	"strings"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
)

// otherChartSetting returns an annotation by which two charts or policies with equal specs treat a Cluster differently; empty if there is none.
func otherChartSetting(a, b *object) string {
	// Without the record, the target would continue waves that a deleted Cluster has stopped.
	open := a.GetAnnotations()[waves.RecordAnnotation]
	if open != b.GetAnnotations()[waves.RecordAnnotation] && open != "" && strings.Contains(fmt.Sprint(a.Object["status"]), waves.StoppedReason) {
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
