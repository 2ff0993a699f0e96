// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
)

// planDeletion keeps the finalizer until the cluster shows that the release is gone.
func planDeletion(s Snapshot, record charts.Record) plan.Decision {
	switch reason := reasonToKeep(s, record.Place); {
	case !slices.Contains(s.Release.Finalizers, helmv1.HelmReleaseProxyFinalizer):
		return finish(s, reason)
	case awaitsSuccessor(s):
		return settleBefore(s, plan.Wait(helmv1.WaitingForDependencyReason,
			fmt.Sprintf("waiting for HelmChartProxy %s to continue release %s with a new object", charts.ChartOf(s.Release), record.Place)))
	case reason != "":
		return settleBeforeLeaving(s, finish(s, reason))
	}
	switch dependent := firstDependent(s); {
	case s.State == nil:
		decided := waitForCluster(s)
		decided.Outcome.Message += keepAdvice(s)
		return decided
	case s.absent():
		return finish(s, "the release is uninstalled")
	case dependent == nil:
		return start(s, charts.Uninstall, fmt.Sprintf("release %s is no longer wanted", record.Place))
	case dependent.DeletionTimestamp != nil:
		return settleBefore(s, plan.Wait(helmv1.WaitingForDependencyReason, "waiting for the removal of HelmReleaseProxy "+dependent.Name+", which depends on it"))
	default:
		return settleBefore(s, plan.Block(helmv1.WaitingForDependencyReason,
			"HelmReleaseProxy "+dependent.Name+" depends on it: remove that chart from the Cluster too, or edit its dependsOn"+keepAdvice(s)))
	}
}

// awaitsSuccessor is true while the chart wants a release whose name would be lost with this object.
func awaitsSuccessor(s Snapshot) bool {
	chart := s.Charts[charts.ChartOf(s.Release)]
	return s.applies(chart) && charts.HasOwnName(s.Release, chart) &&
		!slices.ContainsFunc(s.Others, func(other *helmv1.HelmReleaseProxy) bool {
			return charts.ChartOf(other) == chart.Name && other.DeletionTimestamp == nil
		})
}

// reasonToKeep explains why the release at a place is not uninstalled; empty if it is. A chart that wants the release covers a deleted
// HelmReleaseProxy, a label that has returned, and a HelmChartProxy under a new name.
func reasonToKeep(s Snapshot, place charts.Place) string {
	switch own, owner := s.Charts[charts.ChartOf(s.Release)], metav1.GetControllerOf(s.Release); {
	case !losses.Allowed(s.loss()):
		return losses.Refusal(s.loss())
	case owner != nil && owner.Kind == helmv1.HelmChartProxyKind && s.Charts[owner.Name] == nil:
		// A deleted chart waits for its releases. So this is the garbage collector, after a partial restore or a removed finalizer.
		return "its HelmChartProxy has disappeared without removing the release"
	case s.Release.DeletionTimestamp != nil && own != nil && own.DeletionTimestamp == nil && hasInvalidSelector(own):
		return "the clusterSelector of its HelmChartProxy is invalid"
	case !charts.Installed(s.Release) && s.State != nil && s.State.Status == helm.StatusDeployed && s.State.Mark == "":
		return "another program has installed the release, and this object has never taken it over"
	}
	for _, name := range slices.Sorted(maps.Keys(s.Charts)) {
		if chart := s.Charts[name]; s.applies(chart) && charts.PlaceFor(chart.Spec.ReleaseSettings, name) == place {
			return "HelmChartProxy " + name + " continues the release"
		}
	}
	for _, other := range s.Others {
		if other.DeletionTimestamp == nil && charts.PlaceOf(other) == place {
			return "HelmReleaseProxy " + other.Name + " continues the release"
		}
	}
	return ""
}

func hasInvalidSelector(chart *helmv1.HelmChartProxy) bool {
	_, err := metav1.LabelSelectorAsSelector(&chart.Spec.ClusterSelector)
	return err != nil
}

func keepAdvice(s Snapshot) string {
	return "; to leave the release in the cluster, run: " +
		charts.KeepCommand(s.Release)
}

func finish(s Snapshot, reason string) plan.Decision {
	return lifecycle.Finish(charts.ReleaseKind, s.Release, helmv1.HelmReleaseProxyFinalizer, reason)
}
