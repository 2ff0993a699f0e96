// SPDX-License-Identifier: Apache-2.0

// Package transfers moves, saves and restores the volume of a database that writes all the time.
package transfers

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{Name: "transfers", SeedsInCI: 8, Scenarios: scenarios, DrawRandom: drawSteps, Play: play}

func init() {
	core.AddSteps(steps)
	core.MarkOrdinary(MoveStep, backupStep)
}

// The invariants that these runs add.
const (
	invariantOneWriter = "a claim has one writer"
	invariantWholeCopy = "a claim has a whole copy"
	invariantBound     = "a claim stays bound until a switch"
	invariantSaved     = "a restore saves the data that it replaces"
	invariantReturn    = "stopped Pods return without the controllers"
)

// The steps have no weight, so the other kinds of runs never draw them.
const (
	MoveStep       = "the user moves the volume"
	KillStep       = "a step of a task will meet a kill"
	absenceStep    = "the controllers will vanish during a stop"
	KubeletStep    = "the kubelet of the database falls silent"
	backupStep     = "the user saves the volume"
	restoreStep    = "the user restores the volume"
	cancelStep     = "the user cancels the tasks"
	cancelStopStep = "the user will cancel the tasks while a Pod terminates"
)

// Victims and Moments are the choices of KillStep.
var (
	Victims = []string{"the controllers", "the source", "the target"}
	Moments = []volumetasks.Step{
		volumetasks.Copying, volumetasks.Stopping, volumetasks.Finishing, volumetasks.Switching, volumetasks.Starting, volumetasks.Cleaning,
	}
)

func asking(action storagev1.Action) core.StepType {
	return core.StepType{Do: func(sim *core.Simulation, _ core.Step) { core.StateOf[run](sim).ask(action) }}
}

var steps = map[string]core.StepType{
	MoveStep: asking(storagev1.Move), backupStep: asking(storagev1.Backup), restoreStep: asking(storagev1.Restore),
	KillStep:       {Do: func(sim *core.Simulation, step core.Step) { core.StateOf[run](sim).kill = &step }},
	absenceStep:    {Do: func(sim *core.Simulation, step core.Step) { core.StateOf[run](sim).absence = &step }},
	KubeletStep:    {Do: func(sim *core.Simulation, step core.Step) { core.StateOf[run](sim).silenceKubelet(step.Duration) }},
	cancelStep:     {Do: func(sim *core.Simulation, _ core.Step) { core.StateOf[run](sim).cancel() }},
	cancelStopStep: {Do: func(sim *core.Simulation, _ core.Step) { core.StateOf[run](sim).cancelsStop = true }},
}

var scenarios = map[string]core.Scenario{
	"an upgrade takes the volume along": {DrawSeed: 0x6b1f03d7a95c2e48, Start: core.Small, Steps: []core.Step{
		core.At(60, "the user upgrades everything at once", 0, 0),
	}},
	"a rotation takes the volume along": {DrawSeed: 0xd24a8c71e06f93b5, Start: core.Small, Steps: []core.Step{
		core.At(60, "the user rotates the authorities", 0, 0),
	}},
	"the controllers vanish during stops": {DrawSeed: 0x84c2f19e5b3d70a6, Start: core.Small, Steps: []core.Step{
		core.At(59, absenceStep, 0, 0), core.At(60, MoveStep, 0, 0), core.At(399, absenceStep, 0, 1), core.At(400, MoveStep, 0, 0),
		core.At(699, absenceStep, 0, 1), core.At(700, backupStep, 0, 0), core.At(999, absenceStep, 0, 0), core.At(1000, restoreStep, 0, 0),
		core.At(1300, backupStep, 0, 0),
	}},
	"stops are canceled": {DrawSeed: 0x5ad3e8126f90c47b, Start: core.Small, Steps: []core.Step{
		core.At(59, cancelStopStep, 0, 0), core.At(60, MoveStep, 0, 0), core.At(199, cancelStopStep, 0, 0), core.At(200, backupStep, 0, 0),
		core.At(339, cancelStopStep, 0, 0), core.At(340, restoreStep, 0, 0), core.At(480, backupStep, 0, 0),
	}},
	"tasks need no kubelet": {DrawSeed: 0x71d09c4be2a6f583, Start: core.Small, Steps: []core.Step{
		core.At(60, KubeletStep, 4*time.Minute, 0), core.At(105, backupStep, 0, 0), core.At(120, MoveStep, 0, 0),
		core.At(600, KubeletStep, 4*time.Minute, 0), core.At(645, restoreStep, 0, 0),
		core.At(1200, KubeletStep, 4*time.Minute, 0), core.At(1201, MoveStep, 0, 0),
	}},
	"tasks meet": {DrawSeed: 0x39e5b7400c8ad16f, Start: core.Small, Steps: []core.Step{
		core.At(60, MoveStep, 0, 0), core.At(60, backupStep, 0, 0), core.At(60, MoveStep, 0, 0), core.At(61, restoreStep, 0, 0),
	}},
}

func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x7472616e73))
	actions := []string{
		MoveStep, MoveStep, backupStep, restoreStep, "the user changes the template of the workers", "the user deletes a worker Machine",
		"the user annotates a worker for deletion and scales down",
	}
	faults := []string{
		KillStep, KillStep, KillStep, cancelStep, "the process dies during a write and restarts", "another process takes over while the old leader still runs",
		"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks", "the user pauses the Cluster",
		"requests time out, some after they were applied", "delete requests time out and arrive late", "the workload cluster is unreachable",
		"watches of Nodes stall", "an instance of a worker dies",
	}
	var list []core.Step
	for round := range 1 + random.IntN(3) {
		list = append(list, core.At(60+30*round, actions[random.IntN(len(actions))], 0, random.IntN(1000)))
		for range 1 + random.IntN(2) {
			name, lasts := faults[random.IntN(len(faults))], time.Duration(0)
			if longest := core.StepTypes[name].MaxDuration; longest > 0 || name == KillStep && random.IntN(2) == 0 {
				lasts = time.Second + time.Duration(random.Int64N(int64(cmp.Or(longest, 2*time.Minute))))
			}
			list = append(list, core.At(58+30*round+random.IntN(15), name, lasts, random.IntN(1000)))
		}
	}
	slices.SortStableFunc(list, func(a, b core.Step) int { return cmp.Compare(a.At, b.At) })
	return core.Small, list
}
