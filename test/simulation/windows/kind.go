// SPDX-License-Identifier: Apache-2.0

// Package windows has the simulation runs with a MaintenancePolicy. It does not import the model of windows, which it judges.
package windows

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver. The full tier has one seed for each change.
var Kind = &core.Kind{Name: "windows", SeedsInCI: uint64(len(changes)), DrawRandom: drawSteps, Play: play}

func init() {
	core.AddSteps(windowSteps)
	core.MarkOrdinary(noSurgeStep, ageStep, overrideStep)
}

// The invariants that these runs add.
const (
	invariantInWindow    = "no planned disruption starts outside a window"
	invariantNothingElse = "only planned work waits for a window"
	invariantHeldIsQuiet = "a held cluster names the opening and causes no writes"
)
