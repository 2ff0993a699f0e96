// SPDX-License-Identifier: Apache-2.0

// Package addons adds the controllers clusteraddons and dnsspread, and the Pods of CoreDNS, to the simulation runs with reboots.
package addons

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "addons", SeedsInCI: 3, Scenarios: scenarios, DrawRandom: drawSteps, Play: play,
}

func init() {
	core.AddSteps(addonSteps)
	core.MarkOrdinary(selectStep, classStep, podStep, copyStep)
}

// The invariants that these runs add.
const (
	invariantDNSServes     = "DNS keeps a serving Pod"
	invariantFewEvictions  = "the spreading of DNS gives up"
	invariantUsersObjects  = "add-ons leave the user's objects alone"
	invariantVolumesServed = "storage stays while it has volumes"
)
