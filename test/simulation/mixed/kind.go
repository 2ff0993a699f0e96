// SPDX-License-Identifier: Apache-2.0

// Package mixed has the simulation runs with moves, restores and updates together, the controller etcdsnapshot, and a user who follows
// slipway why.
package mixed

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "mixed", SeedsInCI: 20, Scenarios: scenarios, DrawRandom: drawSteps, Play: play,
	Regressions: []uint64{
		34,   // the only control plane was deleted without an API, and no advice led to its data
		39,   // a snapshot went to programs that did not start
		1003, // a worker died during its update, and no command of the advice replaced it
	},
}

func init() {
	core.AddSteps(mixedSteps)
	core.MarkOrdinary(snapshotPolicyStep, restartStep, adviceStep, awayStep)
}

// The invariants that these runs add.
const (
	invariantAdviceWorks = "advice works"
	invariantCureFirst   = "the API returns without the API"
)
