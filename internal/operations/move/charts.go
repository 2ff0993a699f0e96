// SPDX-License-Identifier: Apache-2.0

package move

import (
	"slices"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/charts"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// otherChartSetting returns an annotation by which two charts with equal specs treat a release differently; empty if there is none.
func otherChartSetting(a, b *object) string {
	for _, name := range []string{helmv1.KeepReleaseAnnotation, helmv1.ResolvedAnnotation, topology.MaxChangingAnnotation, topology.FirstAnnotation} {
		if is(a, charts.ChartKind) && a.GetAnnotations()[name] != b.GetAnnotations()[name] {
			return name
		}
	}
	return ""
}

func isChangingChart(o *object) bool {
	return is(o, charts.ChartKind) && findCondition(o, helmv1.HelmReleaseProxySpecsUpToDateCondition)["status"] == "False"
}

// keepWavesTogether refuses to divide the Clusters of a chart or policy during its waves. The side without the failed Cluster would continue.
func (m *mover) keepWavesTogether(jobs []*job) {
	if m.Source == nil || m.AcceptChanges {
		return
	}
	inWave := func(release *object) bool { return hasAnnotation(release, helmv1.WaveAnnotation) }
	moving := map[key]*job{}
	for _, j := range healthy(jobs) {
		moving[keyOf(j.root)] = j
	}
	for _, chart := range m.source.selecting {
		if !holdsNextWave(chart) && (!isChangingChart(chart) || !slices.ContainsFunc(m.source.dependents[chart], inWave)) {
			continue
		}
		users := slices.DeleteFunc(slices.Clone(m.source.units), func(u *unit) bool {
			return !appliesTo(chart, u.root) || u.root.GetDeletionTimestamp() != nil || markOf(u.root).isPastCommit()
		})
		stays := slices.IndexFunc(users, func(u *unit) bool { return moving[keyOf(u.root)] == nil })
		for _, u := range users {
			if j := moving[keyOf(u.root)]; j != nil && stays >= 0 {
				j.problem = m.refuseChange("%s changes in waves, and %s would stay; move them together, or complete or revert that change",
					refTo(chart), refTo(users[stays].root))
			}
		}
	}
	if len(healthy(jobs)) < len(moving) {
		m.keepWavesTogether(jobs) // the refused Clusters can have further charts
	}
}

// repositoriesOf returns the repoURL of a unit's charts by their names.
func repositoriesOf(u *unit) map[string]string {
	found := map[string]string{}
	for _, chart := range ofKind(u.shared, charts.ChartKind) {
		found[chart.GetName()] = text(chart.Object, "spec", "repoURL")
	}
	return found
}
