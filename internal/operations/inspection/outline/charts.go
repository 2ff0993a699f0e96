// SPDX-License-Identifier: Apache-2.0

package outline

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// chartRows returns the releases of a cluster, and the charts that have not reached all their Clusters.
func (o Options) chartRows(tree clustertree.Tree) (rows []Row) {
	withVersion := func(object *contract.Object, summary string) Row {
		row := o.newRow("", clustertree.Of(object), summary)
		if version, _, _ := unstructured.NestedString(object.Object, "spec", "version"); version != "" {
			row.mark(version)
		}
		return row
	}
	for _, release := range tree.Releases {
		rows = append(rows, withVersion(release, clusterv1.ReadyCondition))
	}
	for _, chart := range tree.Charts {
		row := withVersion(chart, helmv1.HelmReleaseProxySpecsUpToDateCondition)
		released := slices.ContainsFunc(tree.Releases, func(release *contract.Object) bool { return charts.ChartOf(release) == chart.GetName() })
		if !released || row.Condition != nil && row.Condition.Status != metav1.ConditionTrue {
			rows = append(rows, row)
		}
	}
	return rows
}
