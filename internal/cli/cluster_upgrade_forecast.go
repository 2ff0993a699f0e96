// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// forecastUpgrade prints the ways of the Machines in a dry run, and returns the images that a class chooses. An upgrade needs fewer rights
// than a forecast, so it continues without one.
func (t *tool) forecastUpgrade(ctx context.Context, m *managementCluster, flags upgradeFlags, u upgrade.Upgrader, edits upgrade.Plan) ([]string, error) {
	if !flags.dryRun && !edits.OfClass() || len(edits.Objects()) == 0 || t.wiring.SimulatedControllers == nil {
		return nil, nil
	}
	tree, err := u.ReadTree(ctx)
	if err != nil || !edits.OfClass() && flags.request.Strategy == "" && !upgrade.HasInPlaceStrategy(tree) {
		return nil, err
	}
	if err := u.DryRun(ctx, edits); err != nil {
		return nil, err
	}
	planner := t.newPlanner(m, planFlags{target: flags.target, timeout: defaultPlanTimeout})
	planner.CheckImages = func(context.Context, *forecast.Forecast) {} // the upgrade builds them
	predicted, err := planner.ForecastUpgrade(ctx, tree.Cluster, edits)
	if err != nil {
		t.printNote("there is no forecast of the machines: %s", phrase.OneLine(err.Error()))
		return nil, ctx.Err()
	}
	for _, warning := range slices.Concat(predicted.Shrinkage.Redundancy, predicted.Shrinkage.Addresses, predicted.LeavingBackends, predicted.StuckDrains) {
		t.warnf("%s", warning)
	}
	if flags.dryRun {
		fmt.Fprint(t.err, forecast.WaysText(predicted.Ways, ""))
		// The forecast also has the classes of other clusters.
		pending := slices.DeleteFunc(predicted.Pending, func(p forecast.PendingObject) bool {
			return predicted.IncompleteReason != "" || strings.HasPrefix(p.Object, clusterv1.ClusterClassKind+" ")
		})
		for _, one := range pending[:min(len(pending), maxListedNames)] {
			t.printNote("not ready at the end of the forecast: %s: %s", one.Object, phrase.OneLine(one.Message))
		}
	}
	if predicted.IncompleteReason != "" {
		t.printNote("the forecast of the machines is incomplete: %s", predicted.IncompleteReason)
	}
	if !edits.OfClass() {
		return nil, nil
	}
	images, _ := hostImages(predicted.Hosts)
	return images, nil
}
