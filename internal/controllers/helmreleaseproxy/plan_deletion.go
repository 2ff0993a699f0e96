// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	"fmt"
	"maps"
	"slices"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/charts"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// planDeletion keeps the finalizer until the cluster shows that the release is gone.
func planDeletion(s Snapshot, record charts.Record) plan.Decision {
	if reason := reasonToKeep(s, record.Place); reason != "" || !slices.Contains(s.Release.Finalizers, helmv1.HelmReleaseProxyFinalizer) {
		return finish(s, reason)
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
		return plan.Wait(helmv1.WaitingForDependencyReason, "waiting for the removal of HelmReleaseProxy "+dependent.Name+", which depends on it")
	default:
		return plan.Block(helmv1.WaitingForDependencyReason,
			"HelmReleaseProxy "+dependent.Name+" depends on it: remove that chart from the Cluster too, or edit its dependsOn"+keepAdvice(s))
	}
}

// reasonToKeep explains why the release at a place is not uninstalled; empty if it is. A chart that wants the release covers a deleted
// HelmReleaseProxy, a label that has returned, and a HelmChartProxy under a new name.
func reasonToKeep(s Snapshot, place charts.Place) string {
	if charts.Keeps(s.Release, s.Charts[charts.ChartOf(s.Release)]) {
		return "the release stays in the cluster"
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

func keepAdvice(s Snapshot) string {
	return "; to leave the release in the cluster, run: " +
		shell.Command("kubectl annotate helmreleaseproxy %s -n %s --overwrite %s=true", s.Release.Name, s.Release.Namespace, helmv1.KeepReleaseAnnotation)
}

func finish(s Snapshot, reason string) plan.Decision {
	return lifecycle.Finish(charts.ReleaseKind, s.Release, helmv1.HelmReleaseProxyFinalizer, reason)
}
