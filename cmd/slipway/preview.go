// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"slices"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/controllers/defaultnetwork"
	"github.com/slipway-project/slipway/internal/controllers/machineupdate"
	"github.com/slipway-project/slipway/internal/controllers/maintenancepolicy"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/providers/pools"
)

// simulatedControllers returns the controllers that need no real infrastructure. Each simulation gets its own, because some remember earlier reads.
func simulatedControllers() []forecast.Controller {
	fresh := func() []registeredController {
		return append(slices.Concat(coreControllers(), settingsControllers(true)),
			register(defaultnetwork.Controller()), register(pools.DockerController()), register(pools.DevController()),
			register(maintenancepolicy.Controller(nil)),
			register(machineupdate.Controller(forecast.Nodes{})))
	}
	var all []forecast.Controller
	for i := range fresh() {
		all = append(all, func(options engine.StepperOptions) *engine.Stepper { return fresh()[i].newStepper(options) })
	}
	return all
}

// connectWorkloads connects to workload clusters until the context ends.
func connectWorkloads(ctx context.Context, secrets client.Reader) engine.Workloads {
	connections := workload.New(workload.Options{Secrets: secrets, Router: newTunnels(ctx, secrets, secrets), Log: logr.Discard()})
	go func() {
		// Start only fails with a cache of Clusters.
		_ = connections.Start(ctx)
	}()
	return briefConnections{connections}
}

// briefConnections are those of a command. They have not observed an outage, although they have only just begun.
type briefConnections struct{ *workload.Connections }

func (c briefConnections) Probe(cluster engine.Key) engine.Probe {
	probe := c.Connections.Probe(cluster)
	probe.ReachableSince, probe.PreviousSuccess = time.Time{}, time.Time{}
	return probe
}
