// SPDX-License-Identifier: Apache-2.0

// Package charts has the rules of HelmChartProxies and HelmReleaseProxies that controllers and commands share
// (docs/adr/0085-charts-over-a-fleet.md).
package charts

import (
	"crypto/sha256"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// The kinds of charts.
var (
	ChartKind   = helmv1.GroupVersion.WithKind(helmv1.HelmChartProxyKind)
	ReleaseKind = helmv1.GroupVersion.WithKind(helmv1.HelmReleaseProxyKind)
)

// The names of their CRDs.
const (
	ChartCRD   = "helmchartproxies.addons.cluster.x-k8s.io"
	ReleaseCRD = "helmreleaseproxies.addons.cluster.x-k8s.io"
)

// ForeignCRD reports whether a CRD defines one of the two kinds for Cluster API's add-on provider. Slipway's own name no provider.
func ForeignCRD(crd metav1.Object) bool {
	return (crd.GetName() == ChartCRD || crd.GetName() == ReleaseCRD) && crd.GetLabels()[clusterv1.ProviderNameLabel] != ""
}

// Selects reports whether a chart is for a Cluster.
func Selects(chart *helmv1.HelmChartProxy, cluster metav1.Object) bool {
	selector, err := metav1.LabelSelectorAsSelector(&chart.Spec.ClusterSelector)
	return err == nil && chart.Namespace == cluster.GetNamespace() && selector.Matches(labels.Set(fixed.Labels(cluster)))
}

// ChartOf returns the name of a release's HelmChartProxy; empty if it has none.
func ChartOf(release metav1.Object) string { return release.GetLabels()[helmv1.HelmChartProxyLabel] }

// Readiness returns the condition Ready of a release; nil if it has not reported on its current spec.
func Readiness(release *helmv1.HelmReleaseProxy) *metav1.Condition {
	if ready := conditions.Find(release.Status.Conditions, clusterv1.ReadyCondition); ready != nil && ready.ObservedGeneration == release.Generation {
		return ready
	}
	return nil
}

// Ready reports whether a release is deployed with its current spec.
func Ready(release *helmv1.HelmReleaseProxy) bool {
	ready := Readiness(release)
	return ready != nil && ready.Status == metav1.ConditionTrue && release.DeletionTimestamp == nil
}

// Failed reports whether a release probably needs a person to reach its current spec.
func Failed(release *helmv1.HelmReleaseProxy) bool {
	ready := Readiness(release)
	return ready != nil && slices.Contains([]string{
		helmv1.HelmInstallOrUpgradeFailedReason, helmv1.HelmReleaseDeletionFailedReason, helmv1.ContentUnavailableReason, helmv1.ReleaseConflictReason,
	}, ready.Reason)
}

// Installed reports whether a release has ever been deployed.
func Installed(release *helmv1.HelmReleaseProxy) bool {
	return metav1.HasAnnotation(release.ObjectMeta, helmv1.InstalledAnnotation)
}

// Once reports whether a release is left alone after its installation.
func Once(release *helmv1.HelmReleaseProxy) bool {
	return release.Spec.ReconcileStrategy == helmv1.ReconcileStrategyInstallOnce
}

// Keeps reports whether a release is never uninstalled. The chart may be nil.
func Keeps(release *helmv1.HelmReleaseProxy, chart *helmv1.HelmChartProxy) bool {
	return Once(release) || keys.Switch(release, helmv1.KeepReleaseAnnotation, true) || chart != nil && keys.Switch(chart, helmv1.KeepReleaseAnnotation, true)
}

// Mark identifies the chart and the values of a release. Helm stores it in the revision, so the workload cluster shows whether work
// remains, also after a move or a restore. A change of this function would start Helm for each release.
func Mark(spec helmv1.HelmReleaseProxySpec) string {
	return Hash(spec.RepoURL, spec.ChartName, spec.Version, spec.ChartDigest, spec.Values, spec.ContentDigest)
}

// Hash returns 32 characters that identify a list of texts.
func Hash(texts ...string) string {
	sum := sha256.New()
	for _, text := range texts {
		fmt.Fprintf(sum, "%d:%s", len(text), text)
	}
	return fmt.Sprintf("%.16x", sum.Sum(nil))
}

// Path returns the charts through which one depends on another, with both ends; nil if it does not. With equal ends it finds a cycle.
func Path(dependsOn map[string][]string, from, to string) []string {
	visited := map[string]bool{}
	var search func(string) []string
	search = func(name string) []string {
		if visited[name] {
			return nil
		}
		visited[name] = true
		for _, next := range dependsOn[name] {
			if next == to {
				return []string{to, name}
			}
			if path := search(next); path != nil {
				return append(path, name)
			}
		}
		return nil
	}
	path := search(from)
	slices.Reverse(path)
	return path
}
