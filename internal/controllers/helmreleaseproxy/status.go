// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

func status(s Snapshot, outcome plan.Outcome) helmv1.HelmReleaseProxyStatus {
	release := s.Release
	result := helmv1.HelmReleaseProxyStatus{Status: release.Status.Status, Revision: release.Status.Revision, ObservedGeneration: release.Generation}
	ready := conditions.False(clusterv1.ReadyCondition, outcome.Reason, outcome.Message)
	if outcome.Kind == plan.Converged {
		ready.Status = metav1.ConditionTrue
	}
	available := conditions.False(helmv1.ClusterAvailableCondition, clusterv1.NotAvailableReason, s.Unreachable)
	if s.State != nil {
		result.Status, result.Revision = s.State.Status, int32(s.State.Revision)
		available = conditions.True(helmv1.ClusterAvailableCondition, clusterv1.AvailableReason, "")
	}
	timedOut := outcome.Reason == helmv1.HelmInstallOrUpgradeFailedReason && s.Job != nil && s.Job.Failed() && foreign.HelmTimedOut(s.Job.Err.Message)
	paused, why := s.paused()
	// Neither a pause nor a new process changes the release.
	if last := charts.Readiness(release); last != nil && (paused || s.Connecting) && release.DeletionTimestamp == nil {
		available = ptr.Deref(conditions.Find(release.Status.Conditions, helmv1.ClusterAvailableCondition), available)
		if last.Reason != helmv1.HelmReleasePendingReason {
			ready = *last
			_, timedOut = charts.TimedOut.First(release.Status.Conditions)
		}
	}
	deployed := ready
	deployed.Type = helmv1.HelmReleaseReadyCondition
	// A move waits for Paused, and must not begin while Helm runs.
	result.Conditions = conditions.Update(release.Status.Conditions, release.Generation, s.Now,
		ready, deployed, available, lifecycle.PausedCondition(paused && !s.Job.Running(), why))
	if timedOut {
		fact := charts.TimedOut.Condition(facts.Subject{}, "")
		result.Conditions = append(result.Conditions, conditions.Update(release.Status.Conditions, release.Generation, s.Now, fact)...)
	}
	return result
}

func remaining(_ Snapshot, status helmv1.HelmReleaseProxyStatus) string {
	if conditions.HasStatus(status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue) {
		return ""
	}
	return "the release is not deployed as specified"
}
