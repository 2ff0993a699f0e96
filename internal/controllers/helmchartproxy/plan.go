// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// maxWrites limits the releases that one plan changes.
	maxWrites = 100
	// Secrets are not watched. unsettledRecheck also ends arrivalTime.
	contentRecheck, unsettledRecheck = time.Minute, 15 * time.Second
	// versionRecheck is the time between two questions to a repository.
	versionRecheck = 10 * time.Minute
)

// Plan decides the next step for the releases of a chart.
func Plan(s Snapshot) plan.Plan[helmv1.HelmChartProxyStatus] {
	var warning plan.Warning
	decided, active := decide(s, &warning)
	planned := plan.New(decided, status(s, decided.Outcome))
	planned.Warning = warning
	if len(decided.Actions) > 0 {
		return planned
	}
	if decided.Outcome.Kind != plan.Converged {
		planned.Recheck = plan.Earliest(planned.Recheck, s.Now.Add(unsettledRecheck))
	} else if s.ContentDigest != "" {
		planned.Recheck = s.Now.Add(contentRecheck)
	}
	if active && s.Resolves {
		askRepository(s, &planned)
	}
	return planned
}

// decide also reports whether the chart may ask its repository.
func decide(s Snapshot, warning *plan.Warning) (_ plan.Decision, active bool) {
	paused, why := lifecycle.Paused(nil, s.Chart)
	_, invalid := metav1.LabelSelectorAsSelector(&s.Chart.Spec.ClusterSelector)
	switch actions := adoptAndDelete(s); {
	case paused:
		return plan.Wait(clusterv1.PausedReason, why), false
	case s.Chart.DeletionTimestamp != nil:
		return planDeletion(s, actions), false
	case !slices.Contains(s.Chart.Finalizers, helmv1.HelmChartProxyFinalizer):
		return plan.Act(helmv1.HelmReleaseProxySpecsUpdatingReason, "", plan.AddFinalizer(charts.ChartKind, s.Chart, helmv1.HelmChartProxyFinalizer)), false
	case invalid != nil:
		return plan.Block(helmv1.ClusterSelectionFailedReason, "correct clusterSelector: "+invalid.Error()), false
	case len(actions) > 0:
		return act(helmv1.HelmReleaseProxySpecsUpdatingReason, actions), false
	case len(s.Cycle) > 0:
		return plan.Block(helmv1.DependencyCycleReason, "remove one entry of dependsOn from the cycle "+plan.JoinFirst(s.Cycle, 10, " -> ")), false
	case s.ContentProblem != "":
		return plan.Block(helmv1.ContentUnavailableReason, s.ContentProblem), false
	}
	if decided, known := planVersion(s); !known {
		return decided, true
	}
	decided := planWaves(s, warning)
	leaving := slices.DeleteFunc(slices.Clone(s.Targets), func(t Target) bool { return t.Selected })
	if decided.Outcome.Kind == plan.Converged && len(leaving) > 0 {
		decided = waitForClusters(helmv1.HelmReleaseProxySpecsUpdatingReason, removalMessage(leaving), leaving)
	}
	return decided, true
}

func planDeletion(s Snapshot, deletes []plan.Action) plan.Decision {
	switch {
	case len(s.Targets) == 0, lifecycle.OrphansDependents(s.Chart):
		return lifecycle.Finish(charts.ChartKind, s.Chart, helmv1.HelmChartProxyFinalizer, "it has no release left to remove")
	case len(deletes) > 0:
		return act(clusterv1.DeletingReason, deletes)
	}
	return plan.Wait(clusterv1.DeletingReason, removalMessage(s.Targets))
}

func removalMessage(leaving []Target) string {
	if paused := slices.DeleteFunc(slices.Clone(leaving), func(t Target) bool { return !t.paused() }); len(paused) > 0 {
		return "the release is removed when the pause ends on Cluster " + names(paused)
	}
	return "waiting for the removal of the release from Cluster " + names(leaving)
}

func act(reason string, actions []plan.Action) plan.Decision {
	return plan.Act(reason, "", actions[:min(maxWrites, len(actions))]...)
}

func resolution(s Snapshot) charts.Run {
	return charts.Run{
		Object: plan.RefTo(charts.ChartKind, s.Chart), Verb: charts.Resolve, Inputs: fmt.Sprint(s.Chart.Generation), Request: helm.Request{Source: s.Source},
	}
}

// planVersion records the answer of the repository before any Cluster gets it, so that all get the same bytes.
func planVersion(s Snapshot) (_ plan.Decision, known bool) {
	resolved, known := charts.ResolvedOf(s.Chart)
	switch asked := s.Job.Of(resolution(s)); {
	case asked && s.Job.Chart.Version != "" && s.Job.Err == nil && (!known || charts.NewResolved(s.Chart, s.Job.Chart) != resolved) &&
		!isWithdrawn(s) && s.Now.Sub(s.Job.Ended) < versionRecheck: // another process may have recorded a later answer
		intent := plan.IntentFor(charts.ChartKind, s.Chart)
		intent.SetAnnotations(map[string]string{helmv1.ResolvedAnnotation: records.Encode(charts.NewResolved(s.Chart, s.Job.Chart))})
		record := plan.Apply{Object: intent, Aspect: "version", Reason: "the repository has version " + s.Job.Chart.Version}
		return plan.Act(helmv1.HelmReleaseProxySpecsUpdatingReason, "", record), false
	case known, !s.Resolves:
		return plan.Decision{}, true
	case asked && s.Job.Failed():
		return plan.Block(helmv1.ChartVersionUnknownReason, s.Job.Err.Message), false
	}
	return plan.Wait(helmv1.ChartVersionUnknownReason, "asking the repository for the version"), false
}

// isWithdrawn reports whether the same range now gives an earlier version.
func isWithdrawn(s Snapshot) bool {
	resolved, known := charts.ResolvedOf(s.Chart)
	return known && charts.IsOlder(s.Job.Chart.Version, resolved.Version)
}

// askRepository adds the question to a plan without actions. It leaves the status alone, so that the same answer causes no write.
func askRepository(s Snapshot, planned *plan.Plan[helmv1.HelmChartProxyStatus]) {
	resolved, known := charts.ResolvedOf(s.Chart)
	// Registries have quotas. An exact version needs another answer only if its archive has been replaced, which fails the next release.
	if known && resolved.IsExact(s.Chart) && !slices.ContainsFunc(s.Targets, func(t Target) bool { return t.Release != nil && charts.Failed(t.Release) }) {
		return
	}
	run, due := resolution(s), s.Now
	if s.Job.Of(run) {
		run.Attempt = s.Job.Attempts
		due = s.Job.Ended.Add(versionRecheck)
		if s.Job.Failed() {
			planned.Warning = (plan.Warning{Reason: helmv1.ChartVersionUnknownReason, Message: s.Job.Err.Message, Key: "version"})
			if !known {
				due = s.Job.RetryAt()
			}
		} else if isWithdrawn(s) {
			planned.Warning = plan.Warning{Reason: helmv1.ChartVersionUnknownReason, Key: "version", Message: fmt.Sprintf(
				"the repository no longer has version %s, which the Clusters keep; to downgrade them, set version to %s", resolved.Version, s.Job.Chart.Version)}
		}
	}
	switch {
	case s.Job.Running():
	case due.After(s.Now):
		planned.Recheck = plan.Earliest(planned.Recheck, due)
	default:
		planned.Actions = []plan.Action{plan.Operate{System: charts.System, Operation: run, Reason: "the repository may have other content", NoEvent: true}}
		if planned.Outcome.Kind == plan.Converged {
			planned.Outcome.Kind = plan.Acting
		}
	}
}
