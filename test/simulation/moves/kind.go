// SPDX-License-Identifier: Apache-2.0

// Package moves has the simulation runs with a second management cluster for the same instances and workload cluster. Package move
// takes the clusters from one to the other, and other events run between its requests.
package moves

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "moves", SeedsInCI: 20, Scenarios: scenarios, DrawRandom: drawSteps, Play: play,
	Regressions: []uint64{
		171, // an invariant counted paused clusters as changing
		962, // the topology controller created an object again after the move had deleted it
	},
}

func init() {
	core.AddSteps(moveSteps)
	core.MarkOrdinary(neighbourStep, settledStep)
}

// The invariants that these runs add.
const (
	invariantMoveKeepsMachines = "a move replaces and loses no machine"
	invariantOneSideComplete   = "each cluster ends complete on one side"
	invariantStaysPaused       = "a paused cluster stays paused"
	invariantMoveEnds          = "a move without faults ends"
)
