// SPDX-License-Identifier: Apache-2.0

// Package reboots has the simulation runs with the controller hostreboot, which takes hosts through reboots and maintenance.
package reboots

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "reboots", SeedsInCI: 2, Scenarios: scenarios, DrawRandom: drawSteps, Play: Play,
	Regressions: []uint64{
		13, // the step after a repeated operation depended on the text of its last failure
	},
}

func init() {
	core.AddSteps(rebootSteps)
	core.MarkOrdinary(RebootStep, MaintainStep, patchStep, cancelStep, cordonStep)
}

// The invariants that these runs add.
const (
	invariantOneControlPlane = "one control plane is out of service at a time"
	invariantDrained         = "a host is drained before it stops"
	invariantOneReboot       = "one reboot for each request"
	invariantFailureStops    = "a failure stops the reboots"
	invariantNoRepair        = "health checks leave a host in maintenance alone"
)
