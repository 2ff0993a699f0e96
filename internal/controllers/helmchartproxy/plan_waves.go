// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	"fmt"
	"slices"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/charts"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// progress sorts the selected Clusters by their part in a change.
type progress struct {
	// current need no change of their release. changing have got it in a wave, and are not healthy.
	current, changing []Target
	// fresh get their first release without a wave: they are new, or may need it to become available.
	fresh []Target
	// broken are not healthy after the wave of an earlier spec. They get the current one first.
	broken []Target
	// waiting need a wave.
	waiting []Target
	// unknown are being moved or have lost their status. A wave could pass one that changes first, or whose change has failed.
	unknown []Target
	// invalid have no values, and also stop the waves.
	invalid []Target
	// later are paused or not initialized. They do not stop the others.
	later []Target
}

func newProgress(s Snapshot) (p progress) {
	for _, t := range s.Targets {
		if !t.Selected {
			continue
		}
		upToDate := t.initialized() && t.Problem == "" && !changesCluster(s, t)
		switch {
		case lifecycle.Moving(t.Cluster):
			p.unknown = append(p.unknown, t)
		case t.paused() && t.inWave() && !t.healthy() && (upToDate || !t.initialized()): // a pause to examine a failure must not spread it
			p.changing = append(p.changing, t)
		case t.paused() && upToDate:
		case t.paused():
			p.later = append(p.later, t)
		case t.Arriving && !t.available() && !upToDate, !t.initialized() && (t.installed() || t.inWave()), t.Release != nil && t.Release.DeletionTimestamp != nil:
			p.unknown = append(p.unknown, t)
		case !t.initialized():
			p.later = append(p.later, t)
		case t.Problem != "" && !(t.installed() && charts.Once(t.Release)):
			p.invalid = append(p.invalid, t)
		case upToDate, t.Problem != "":
			if p.current = append(p.current, t); t.inWave() && !t.healthy() {
				p.changing = append(p.changing, t)
			}
		case t.inWave() && !t.healthy():
			p.broken = append(p.broken, t)
		case !t.installed() && (!t.available() || lifecycle.CompareCreated(t.Cluster, s.Chart) > 0):
			p.fresh = append(p.fresh, t)
		default:
			p.waiting = append(p.waiting, t)
		}
	}
	return p
}

// next returns the Clusters that change now, besides the fresh ones.
func (p progress) next(waves topology.Waves, limited bool) []Target {
	candidates := p.waiting
	switch {
	case !limited:
		return slices.Concat(p.broken, p.waiting)
	case len(p.broken) > 0:
		candidates, waves.Size = p.broken, max(0, waves.Size-len(p.changing))
	case len(p.changing)+len(p.unknown)+len(p.invalid)+len(p.fresh) > 0:
		return nil
	}
	wave := topology.NextWave(candidates, waves, func(t Target) map[string]string { return t.Cluster.Labels }, Target.healthy)
	// A user may have deleted the object of a failed release to try again. That attempt must not take installed releases along.
	if missing := slices.DeleteFunc(slices.Clone(wave), func(t Target) bool { return t.Release != nil }); len(missing) > 0 {
		return missing
	}
	return wave
}

func planWaves(s Snapshot) plan.Decision {
	p := newProgress(s)
	size, first := s.Chart.Annotations[topology.MaxChangingAnnotation], s.Chart.Annotations[topology.FirstAnnotation]
	waves, invalid := topology.ParseWaves(size, first, len(matching(s)))
	limited := size != "" || first != ""
	var actions []plan.Action
	for _, t := range p.fresh {
		actions = append(actions, write(s, t, limited && t.available())...)
	}
	if invalid == nil {
		for _, t := range p.next(waves, limited) {
			actions = append(actions, write(s, t, limited)...)
		}
	}
	// A Cluster that fails some time after its wave still stops the others, until the last one has the change.
	finished := len(p.broken)+len(p.waiting)+len(p.unknown)+len(p.invalid) == 0
	for _, t := range p.current {
		actions = append(actions, write(s, t, limited && t.inWave() && !(finished && t.healthy()))...)
	}
	switch {
	case len(actions) > 0:
		return act(helmv1.HelmReleaseProxySpecsUpdatingReason, actions)
	case invalid != nil:
		return plan.Block(helmv1.InvalidWavesReason, fmt.Sprintf("annotation %s or %s: %v", topology.MaxChangingAnnotation, topology.FirstAnnotation, invalid))
	}
	return p.explain()
}

// explain returns the decision when there is nothing to write.
func (p progress) explain() plan.Decision {
	const updating = helmv1.HelmReleaseProxySpecsUpdatingReason
	left := len(p.waiting) + len(p.broken)
	waiting := plan.Pluralize(left, "Cluster waits", "Clusters wait")
	for _, t := range p.changing {
		if cause := stopCause(t); cause != "" && left > 0 {
			return plan.Block(helmv1.WaveStoppedReason, fmt.Sprintf("%s, because %s; correct the chart or the cluster, or continue without it: %s", waiting, cause,
				charts.SkipCommand(t.Release)))
		}
	}
	switch {
	case len(p.invalid) > 0:
		return plan.Block(helmv1.ValueParsingFailedReason,
			fmt.Sprintf("correct valuesTemplate, which fails for Cluster %s: %s", names(p.invalid), p.invalid[0].Problem))
	case len(p.unknown) > 0:
		return plan.Wait(updating, "waiting for the current state of Cluster "+names(p.unknown))
	case left > 0:
		return plan.Wait(updating, fmt.Sprintf("%s for the release on %s", waiting, names(p.changing)))
	case len(p.later) > 0:
		return plan.Wait(updating, "waiting for Clusters that are paused or have no control plane yet: "+names(p.later))
	}
	return plan.Converge(clusterv1.UpToDateReason)
}

func stopCause(t Target) string {
	switch ready := charts.Readiness(t.Release); {
	case charts.Failed(t.Release):
		return "the release on Cluster " + t.name() + " has failed"
	case !t.available() && ready != nil && ready.Reason != helmv1.HelmReleasePendingReason:
		return "Cluster " + t.name() + " is not available"
	}
	return ""
}
