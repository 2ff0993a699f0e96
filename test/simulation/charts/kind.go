// SPDX-License-Identifier: Apache-2.0

// Package charts has the simulation runs in which a Helm chart reaches a fleet in waves.
package charts

import "github.com/slipway-project/slipway/test/simulation/core"

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "charts", SeedsInCI: 8, DrawRandom: drawSteps, Play: play,
	Regressions: []uint64{18, 99}, // a failed correction reached a second broken Cluster after the first had left
}

func init() {
	core.AddSteps(chartSteps)
	core.MarkOrdinary(goodStep)
}

// The invariants that these runs add.
const (
	invariantFailureStays = "a broken chart reaches one Cluster"
	invariantReleaseStays = "a selected Cluster keeps its release"
)
