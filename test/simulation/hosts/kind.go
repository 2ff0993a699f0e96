// SPDX-License-Identifier: Apache-2.0

// Package hosts has the simulation runs with the controllers of the provider for hosts. One or two management clusters share simulated
// hosts, and a model of the core controllers keeps their Machines.
package hosts

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "hosts", SeedsInCI: 300, Scenarios: scenarios, DrawRandom: drawSteps, Play: play,
	Regressions: []uint64{
		877, // a command that arrived after a release created the claim file again
	},
}

func init() {
	core.AddSteps(hostSteps())
	core.MarkOrdinary("the user deletes a Machine")
}

// The invariants that these runs add.
const (
	invariantOneMachinePerHost = "one machine per host"
	invariantOneBootstrap      = "a claim has one bootstrap, on a clean host"
	invariantNodeKept          = "the host of a living machine is not cleaned or stopped"
	invariantNotAvailable      = "a host that may run a node is not free"
	invariantQuarantineKept    = "only a release ends a quarantine"
)
