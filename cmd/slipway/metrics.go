// SPDX-License-Identifier: Apache-2.0

package main

import (
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/shards"
	"github.com/slipway-project/slipway/internal/engine/statemetrics"
)

// addStateMetrics reports the clusters that this process manages. Dry runs and processes with only providers manage none.
func addStateMetrics(mgr manager.Manager, e *engine.Engine, sharding engine.Sharding, options cli.ControllerOptions) error {
	if options.MetricsAddress == "0" || options.DryRun || options.Disabled.Has(cli.PartCore) {
		return nil
	}
	collector := statemetrics.Collector{Cache: mgr.GetCache()}
	if shared, ok := sharding.(*shards.Manager); ok {
		collector.Shards = shared
	}
	collector.More = options.Collectors(e.Cached, collector.Owns)
	return mgr.Add(collector)
}
