// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
)

func clusterKey(release *helmv1.HelmReleaseProxy) types.NamespacedName {
	return types.NamespacedName{Namespace: release.Namespace, Name: release.Spec.ClusterRef.Name}
}

func initialized(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false)
}

func lastRestore(cluster *clusterv1.Cluster) int64 {
	if last, _ := restore.RecordOf(cluster); last != nil { // restore.ReplacesData covers the error
		return last.ID
	}
	return 0
}

func compareAge(a, b *helmv1.HelmReleaseProxy) int {
	return cmp.Or(lifecycle.CompareCreated(a, b), cmp.Compare(a.Name, b.Name))
}

func needs(release, other *helmv1.HelmReleaseProxy) bool {
	return slices.Contains(release.Spec.DependsOn, charts.ChartOf(other))
}

func (s Snapshot) paused() (paused bool, why string) {
	if s.Cluster != nil && metav1.HasAnnotation(s.Cluster.ObjectMeta, clusterv1.PausedAnnotation) {
		return true, "Cluster " + s.Cluster.Name + " has the annotation " + clusterv1.PausedAnnotation
	}
	return lifecycle.Paused(s.Cluster, s.Release)
}

func (s Snapshot) clusterGone() bool { return s.Cluster == nil || s.Cluster.DeletionTimestamp != nil }

// applies reports whether a chart, which may be nil, wants a release on the Cluster.
func (s Snapshot) applies(chart *helmv1.HelmChartProxy) bool {
	return chart != nil && chart.DeletionTimestamp == nil && charts.Selects(chart, s.Cluster)
}

// followsContent is true for a release without a HelmChartProxy that refers to Secrets or ConfigMaps.
func (s Snapshot) followsContent() bool {
	return s.Release.Spec.ContentDigest == "" && (s.Release.Spec.Archive != nil || len(s.Release.Spec.ValuesFrom) > 0)
}

// deployed reports whether the newest revision satisfies the spec.
func (s Snapshot) deployed() bool {
	spec := s.Release.Spec
	spec.ContentDigest = cmp.Or(spec.ContentDigest, s.ContentDigest)
	return s.State.Status == helm.StatusDeployed && (s.State.Mark == charts.Mark(spec) || charts.Once(s.Release))
}

func (s Snapshot) absent() bool {
	return s.State.Revision == 0 || s.State.Status == helm.StatusUninstalled
}

func (s Snapshot) pending() bool {
	return s.State != nil && strings.HasPrefix(s.State.Status, "pending-")
}

func (s Snapshot) loss() plan.Loss {
	return losses.OfRelease(s.Release, s.Charts[charts.ChartOf(s.Release)])
}
