// SPDX-License-Identifier: Apache-2.0

package mixed

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/moves"
	"github.com/slipway-project/slipway/test/simulation/restores"
	"github.com/slipway-project/slipway/test/simulation/updates"
)

const (
	snapshotPolicyStep = "the user adds a snapshot policy"
	removedFlagStep    = "the user sets a flag with which the API server of the next minor version exits"
	refusedFlagStep    = "the user sets a flag that the programs of the next minor version refuse"
	brokenFlagStep     = "the user sets a flag with which the update and its rollback fail"
	correctStep        = "the user corrects the flag"
	lastSnapshotStep   = "the user restores the last snapshot"
	recoverNowStep     = "the user runs slipway recover"
	restartStep        = "the user restarts the rollout of the control plane"
	adviceStep         = "the user begins to follow slipway why"
	awayStep           = "the user is away"
	destroyOneStep     = "a control plane is destroyed"
	rotateStep         = "the user rotates the authorities"
)

// mixedSteps have no weight, so the other kinds of runs never draw them.
var mixedSteps = map[string]core.StepType{
	snapshotPolicyStep: {Do: func(sim *core.Simulation, _ core.Step) { addSnapshotPolicy(sim) }},
	removedFlagStep:    updates.SetsFlag("removed"),
	refusedFlagStep:    updates.SetsFlag("refused"),
	brokenFlagStep:     updates.SetsFlag("fatal"),
	correctStep:        updates.Sets(correctFlag),
	lastSnapshotStep: {Do: func(sim *core.Simulation, _ core.Step) {
		if r := runOf(sim).restores; len(r.Snapshots) > 0 {
			runOf(sim).restore(r.Snapshots[len(r.Snapshots)-1].Name, false)
		}
	}},
	recoverNowStep: {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).restore("", false) }},
	restartStep: {Do: func(sim *core.Simulation, _ core.Step) {
		sim.SetField(core.ControlPlaneKind, core.ControlPlaneName, sim.Workload.Timestamp(), "spec", "rollout", "after")
	}},
	adviceStep: {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).user.watching = true }},
	awayStep:   {MaxDuration: 15 * time.Minute, Do: func(sim *core.Simulation, step core.Step) { runOf(sim).user.notBefore = sim.Now.Add(step.Duration) }},
	destroyOneStep: {Do: func(sim *core.Simulation, step core.Step) {
		if members := sim.Workload.Members(); len(members) > 0 {
			runOf(sim).restores.Destroy(members[step.Choice%len(members)].Instance)
		}
	}},
}

// The steps that drawSteps chooses from. A repeated entry is more frequent.
var (
	lossesOfMachines = []string{destroyOneStep, destroyOneStep, restores.DestroyMostStep, restores.DestroyAllStep, restores.CutOffMostStep, restores.SwitchOffStep}
	badChanges       = []string{
		removedFlagStep, removedFlagStep, refusedFlagStep, brokenFlagStep, updates.KubeletFailsStep, updates.RollbackFailsStep, updates.SlowRestartStep,
	}
	otherOperations = []string{
		lastSnapshotStep, lastSnapshotStep, lastSnapshotStep, correctStep, correctStep, rotateStep, moves.MoveStep, moves.MoveStep, restores.FragmentStep,
		restartStep,
		updates.CommandStep, updates.ReplaceStep, recoverNowStep, snapshotPolicyStep, restores.PolicyStep, "the user scales the control plane",
		"the user scales the workers",
		"the user deletes a control plane Machine", "an instance of a worker dies",
	}
	faultsOfAll = []string{
		updates.KillUpdatesStep, restores.KillRestoreStep, restores.StoreFailsStep, "the process dies during a write and restarts", "the user pauses the Cluster",
		"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks",
		"requests time out, some after they were applied", "the workload cluster is unreachable",
	}
)

// drawSteps returns a change that often fails, and other operations, losses and faults during and after it.
func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x6d69786564))
	strategies := []string{updates.OnlyStep, updates.OnlyStep, updates.IfPossibleStep, updates.IfPossibleStep, updates.ReplaceStep}
	steps := []core.Step{core.At(0, strategies[random.IntN(5)], 0, updates.InBoth)}
	draw := func(count, fromSecond, seconds int, names ...string) {
		for range count {
			name := names[random.IntN(len(names))]
			lasts := time.Duration(float64(min(core.StepTypes[name].MaxDuration, updates.LongestFault)) * (0.1 + 0.9*random.Float64())).Truncate(time.Second)
			steps = append(steps, core.At(fromSecond+random.IntN(seconds), name, lasts, random.IntN(1000)))
		}
	}
	draw(min(random.IntN(6), 1), 0, 1, snapshotPolicyStep)
	draw(min(random.IntN(4), 1), 20, 1, badChanges...)
	changes := []string{updates.MinorStep, updates.MinorStep, updates.MinorStep, updates.PatchStep, updates.FileStep}
	steps = append(steps, core.At(20, changes[random.IntN(5)], 0, updates.InBoth))
	period := []int{40, 120, 300}[random.IntN(3)]
	draw(1+random.IntN(3), 15, period, otherOperations...)
	draw(random.IntN(3)/2, 20, period, lossesOfMachines...)
	draw(random.IntN(3), 15, period, faultsOfAll...)
	draw(1, 15, period, adviceStep, awayStep)
	slices.SortStableFunc(steps, func(a, b core.Step) int { return cmp.Compare(a.At, b.At) })
	return []core.InitialCluster{core.Large, core.Small}[random.IntN(2)], steps
}
