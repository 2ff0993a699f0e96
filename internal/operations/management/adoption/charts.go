// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"fmt"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
)

// leaveCharts removes the finalizers that no controller would remove after an Undo. The add-on provider's objects need nothing.
func (o Options) leaveCharts(ctx context.Context) error {
	if crd, err := crdReference(charts.ChartCRD).get(ctx, o.Client); err != nil || crd != nil && charts.ForeignCRD(crd) {
		return err
	}
	all, err := list(ctx, o.Client, charts.ChartKind)
	if err != nil {
		return err
	}
	for _, chart := range all {
		o.Progress(fmt.Sprintf("Warning: the releases of %s stay installed, but Cluster API has no controller that updates them", referenceOf(chart)))
	}
	return o.editAll(ctx, withoutFinalizers([]string{helmv1.HelmChartProxyFinalizer, helmv1.HelmReleaseProxyFinalizer}), charts.ReleaseKind, charts.ChartKind)
}
