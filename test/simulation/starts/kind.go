// SPDX-License-Identifier: Apache-2.0

// Package starts has the simulation runs in which a new cluster waits for its turn behind others, with a limit of one.
package starts

import (
	"math/rand/v2"
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/moves"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "starts", SeedsInCI: 12, Scenarios: scenarios, DrawRandom: drawSteps, Play: play,
	Regressions: []uint64{
		73, // after the clock was set back, controllers looked for their writes in a stale cache every 10 ms
	},
}

func init() {
	core.AddSteps(startSteps)
	core.MarkOrdinary(inspectStep, protectStep, addStep)
}

// The invariants that these runs add.
const (
	invariantKeepsTurn     = "keys and Machines wait for their turn"
	invariantOrdinary      = "a waiting Cluster is an ordinary Cluster"
	invariantStarts        = "a waiting cluster starts"
	invariantRunningIsFree = "a running cluster needs no turn"
)

const (
	inspectStep = "the user inspects the waiting Cluster"
	protectStep = "the user protects the Cluster"
	addStep     = "the user adds a worker during the burst"
	deleteStep  = "the user deletes the Cluster"
	restartStep = "the process dies during a write and restarts"
)

var startSteps = map[string]core.StepType{
	inspectStep: {Do: func(sim *core.Simulation, _ core.Step) { core.StateOf[burst](sim).inspect() }},
	protectStep: {Do: protect},
	addStep:     {Do: func(sim *core.Simulation, _ core.Step) { core.StateOf[burst](sim).addWorker() }},
}

var ofClass = core.InitialCluster{ControlPlanes: 1, Workers: 1, CreatedInRun: true, OfClass: true}

var scenarios = map[string]core.Scenario{
	// The Cluster had no status, and its parts no protection.
	"a waiting Cluster is protected": {DrawSeed: 0x51c3a7e90b4d2f86, Start: core.Created, Steps: []core.Step{
		core.At(1, protectStep, 0, 0), core.At(20, inspectStep, 0, 0),
	}},
	// Its parts had no owner, and stayed.
	"a waiting Cluster is deleted": {DrawSeed: 0x9e04d6b2c8713a5f, Start: core.Created, Steps: []core.Step{
		core.At(20, inspectStep, 0, 0), core.At(21, deleteStep, 0, 0),
	}},
	"a waiting Cluster of a class is deleted": {DrawSeed: 0x27f8b15d63ca9e40, Start: ofClass, Steps: []core.Step{
		core.At(20, inspectStep, 0, 0), core.At(21, deleteStep, 0, 0),
	}},
	// The move did not find its parts.
	"a waiting Cluster moves": {DrawSeed: 0xc46e92a0f5b7d318, Start: core.Created, Steps: []core.Step{
		core.At(20, inspectStep, 0, 0), core.At(21, moves.MoveStep, 0, 0),
	}},
	"a waiting Cluster of a class moves": {DrawSeed: 0x6ab0359fe1d84c72, Start: ofClass, Steps: []core.Step{
		core.At(20, inspectStep, 0, 0), core.At(21, moves.MoveStep, 0, 0),
	}},
	// A new process has no record of the clusters that have started.
	"a running cluster grows during a burst": {DrawSeed: 0xe83d7c41a9f0652b, Start: core.Small, Steps: []core.Step{core.At(5, addStep, 0, 0)}},
}

func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x7374617274))
	steps := core.DrawSteps(random, 2+random.IntN(3), time.Minute,
		restartStep, restartStep, "another process takes over while the old leader still runs", "the caches are stale because all watches break",
		"the API server returns conflicts and throttles", "the user pauses the Cluster", "the clock jumps")
	if random.IntN(4) == 0 {
		steps = append(steps, core.At(random.IntN(90), deleteStep, 0, 0))
	}
	if random.IntN(3) == 0 {
		return ofClass, core.InOrder(steps)
	}
	return core.Created, core.InOrder(steps)
}
