// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	"fmt"
	"slices"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
)

// progress sorts the selected Clusters by their part in a change.
type progress struct {
	waves.Step[Target]
	// current need no change of their release.
	current []Target
	// fresh get their first release without a wave: they are new, or may need it to become available.
	fresh []Target
	// unknown are being moved or have lost their status, invalid have no values, and later are paused or not initialized.
	unknown, invalid, later []Target
}

func newProgress(s Snapshot, limits waves.Limits) (p progress) {
	resolved, _ := charts.ResolvedOf(s.Chart)
	spec := s.Chart.Spec
	change := charts.Hash(spec.RepoURL, spec.ChartName, resolved.Version, spec.ValuesTemplate, s.ContentDigest, spec.ReleaseNamespace, spec.ReleaseName)[:8]
	rollout := waves.Rollout[Target]{Kind: charts.ChartKind, Owner: s.Chart, Changes: []string{change}, Limits: limits, Now: s.Now}
	for _, t := range s.Targets {
		if t.Selected {
			// A user may have deleted the object of a failed release to try again. That attempt must not take installed releases along.
			rollout.Members = append(rollout.Members, waves.Member[Target]{
				Value: t, Name: t.name(), Labels: t.Cluster.Labels, Stage: p.add(s, t), Change: change, Unhealthy: !t.healthy(), Begun: t.Release == nil,
				HealthySince: waves.AvailableSince(t.Cluster.Status.Conditions),
			})
		}
	}
	p.Step = rollout.Step()
	return p
}

// add returns the stage of a Cluster. A person passes one over by removing the annotation in-wave.
func (p *progress) add(s Snapshot, t Target) waves.Stage {
	upToDate, failing := t.initialized() && t.Problem == "" && !changesCluster(s, t), t.inWave() && !t.healthy()
	switch {
	case lifecycle.Moving(t.Cluster):
		p.unknown = append(p.unknown, t)
	case t.paused() && failing && (upToDate || !t.initialized()):
		return waves.Changing
	case t.paused() && upToDate:
		return waves.Done
	case t.paused():
		p.later = append(p.later, t)
		return waves.Later
	case t.Arriving && !t.available() && !upToDate, !t.initialized() && (t.installed() || t.inWave()), t.Release != nil && t.Release.DeletionTimestamp != nil:
		p.unknown = append(p.unknown, t)
	case !t.initialized():
		p.later = append(p.later, t)
		return waves.Later
	case t.Problem != "" && !(t.installed() && charts.Once(t.Release)):
		p.invalid = append(p.invalid, t)
	case upToDate, t.Problem != "":
		p.current = append(p.current, t)
		if failing {
			return waves.Changing
		}
		return waves.Done
	case failing:
		return waves.Broken
	case !t.installed() && (!t.available() || lifecycle.CompareCreated(t.Cluster, s.Chart) > 0):
		p.fresh = append(p.fresh, t)
	default:
		return waves.Waiting
	}
	return waves.Unknown
}

func planWaves(s Snapshot, warning *plan.Warning) plan.Decision {
	limits := waves.LimitsOf(s.Chart, len(matching(s)))
	p := newProgress(s, limits)
	*warning = p.Warning
	actions := p.Record
	for _, t := range p.fresh {
		actions = append(actions, write(s, t, limits.Limited && (t.available() || waves.Recorded(s.Chart, t.name())))...)
	}
	for _, t := range p.Next {
		actions = append(actions, write(s, t, limits.Limited)...)
	}
	// A Cluster that fails some time after its wave still stops the others, until the last one has the change.
	finished := p.Left+len(p.unknown)+len(p.invalid) == 0
	for _, t := range p.current {
		actions = append(actions, write(s, t, limits.Limited && t.inWave() && !(finished && t.healthy()))...)
	}
	switch {
	case len(actions) > 0:
		return act(helmv1.HelmReleaseProxySpecsUpdatingReason, actions)
	case limits.Err != nil:
		return plan.Block(helmv1.InvalidWavesReason, limits.Err.Error())
	case p.Lost != "":
		return plan.Block(waves.StoppedReason, p.Lost)
	}
	return p.explain()
}

// explain returns the decision when there is nothing to write.
func (p progress) explain() plan.Decision {
	const updating = helmv1.HelmReleaseProxySpecsUpdatingReason
	left := p.Left
	waiting := plan.Pluralize(left, "Cluster waits", "Clusters wait")
	for _, t := range p.Holding {
		if !t.inWave() || slices.Contains(p.unknown, t) || slices.Contains(p.invalid, t) {
			continue
		}
		if cause := stopCause(t); cause != "" && left > 0 {
			return plan.Block(helmv1.WaveStoppedReason, fmt.Sprintf("%s, because %s; correct the chart or the cluster, or continue without it: %s", waiting, cause,
				charts.SkipCommand(t.Release))).For(clusterv1.ClusterKind, t.name())
		}
	}
	switch {
	case len(p.invalid) > 0:
		return plan.Block(helmv1.ValueParsingFailedReason,
			fmt.Sprintf("correct valuesTemplate, which fails for Cluster %s: %s", names(p.invalid), p.invalid[0].Problem))
	case len(p.unknown) > 0:
		return plan.Wait(updating, "waiting for the current state of Cluster "+names(p.unknown))
	case left > 0 && p.Proving != "":
		return plan.Wait(waves.ProvingReason, waiting+": "+p.Proving).AsPlanned().RecheckAt(p.Proven)
	case left > 0:
		return waitForClusters(updating, fmt.Sprintf("%s for the release on %s", waiting, names(p.Holding)), p.Holding)
	case len(p.later) > 0:
		return waitForClusters(updating, "waiting for Clusters that are paused or have no control plane yet: "+names(p.later), p.later)
	}
	return plan.Converge(clusterv1.UpToDateReason)
}

// waitForClusters may last any time, because each Cluster reports its own trouble.
func waitForClusters(reason, message string, targets []Target) plan.Decision {
	decided := plan.Wait(reason, message)
	if len(targets) == 0 {
		return decided
	}
	return decided.For(clusterv1.ClusterKind, targets[0].name()).AsPlanned()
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
