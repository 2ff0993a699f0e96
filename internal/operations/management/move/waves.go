// SPDX-License-Identifier: Apache-2.0

package move

import (
	"slices"
	"strings"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology"
)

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
	for _, o := range m.source.selecting {
		if !holdsNextWave(o) && (!isChangingChart(o) || !slices.ContainsFunc(m.source.dependents[o], inWave)) {
			continue
		}
		users := slices.DeleteFunc(slices.Clone(m.source.units), func(u *unit) bool {
			return !takesPart(o, u.root) || u.root.GetDeletionTimestamp() != nil || markOf(u.root).isPastCommit()
		})
		stays := slices.IndexFunc(users, func(u *unit) bool { return moving[keyOf(u.root)] == nil })
		for _, u := range users {
			if j := moving[keyOf(u.root)]; j != nil && !appliesTo(o, u.root) { // the object and its record would not go along
				j.problem = m.refuseChange("%s takes settings back from %s in waves; complete or revert that change", refTo(o), refTo(u.root))
			} else if j != nil && stays >= 0 {
				j.problem = m.refuseChange("%s changes in waves, and %s would stay; move them together, or complete or revert that change",
					refTo(o), refTo(users[stays].root))
			}
		}
	}
	if len(healthy(jobs)) < len(moving) {
		m.keepWavesTogether(jobs) // the refused Clusters can have further charts and policies
	}
}

// takesPart adds the Clusters from which settings take their values back.
func takesPart(o, root *object) bool {
	return appliesTo(o, root) ||
		is(o, settings.Kind) && is(root, clusterKind) && settings.Concerns(typed[configv1.ClusterSettings](o), typed[clusterv1.Cluster](root))
}

func changesInWaves(o *object) bool {
	return (hasSeveralRevisions(o) || isChangingChart(o)) && waves.Limited(o)
}

func hasSeveralRevisions(o *object) bool {
	return is(o, classKind) && strings.Contains(o.GetAnnotations()[topology.RecordedRevisionsAnnotation], ",")
}

func patchesInWaves(o *object) bool {
	return holdsNextWave(o) || is(o, windows.PolicyKind) && len(objectsAt(o.Object, "status", "patches")) > 0
}

// holdsNextWave reports whether Clusters of a policy wait for the upgrade or the health of another one.
func holdsNextWave(o *object) bool {
	if (is(o, settings.Kind) || is(o, windows.PolicyKind)) && hasAnnotation(o, waves.RecordAnnotation) {
		return true
	}
	patches := objectsAt(o.Object, "status", "patches")
	return is(o, windows.PolicyKind) && len(patches) > 1 && (patches[0]["reason"] == "Upgrading" || patches[0]["reason"] == "ClusterNotHealthy")
}
