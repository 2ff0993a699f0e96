// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// IsOfCharts reports whether a kind is HelmChartProxy or HelmReleaseProxy.
func IsOfCharts(kind string) bool {
	return kind == helmv1.HelmChartProxyKind || kind == helmv1.HelmReleaseProxyKind
}

// isForOthers converts only the selector, because the status of a chart lists all its Clusters.
func (t Tree) isForOthers(object *contract.Object) bool {
	chart := &helmv1.HelmChartProxy{ObjectMeta: metav1.ObjectMeta{Namespace: object.GetNamespace()}}
	selector, _, _ := unstructured.NestedMap(object.Object, "spec", "clusterSelector")
	return t.Cluster == nil || runtime.DefaultUnstructuredConverter.FromUnstructured(selector, &chart.Spec.ClusterSelector) != nil ||
		!charts.Selects(chart, t.Cluster)
}
