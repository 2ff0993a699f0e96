// SPDX-License-Identifier: Apache-2.0

// Package extensions has the simulation runs with a class whose runtime extension blocks, hangs, answers garbage or disappears.
package extensions

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "extensions", SeedsInCI: 20, DrawRandom: drawSteps, Play: play,
}

func init() { core.AddSteps(extensionSteps) }

// The invariants that these runs add.
const (
	invariantHookOrder     = "each step follows its hook"
	invariantExternalPatch = "no template lacks its external patch"
)
