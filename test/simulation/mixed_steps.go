// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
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
var mixedSteps = map[string]stepType{
	snapshotPolicyStep: {do: func(sim *simulation, _ Step) { sim.addSnapshotPolicy() }},
	removedFlagStep:    sets(func(s *settings) { s.flag = "removed" }),
	refusedFlagStep:    sets(func(s *settings) { s.flag = "refused" }),
	brokenFlagStep:     sets(func(s *settings) { s.flag = "fatal" }),
	correctStep:        sets(correctFlag),
	lastSnapshotStep: {do: func(sim *simulation, _ Step) {
		if r := sim.recovery; len(r.snapshots) > 0 {
			sim.mixed.restore(r.snapshots[len(r.snapshots)-1].Name, false)
		}
	}},
	recoverNowStep: {do: func(sim *simulation, _ Step) { sim.mixed.restore("", false) }},
	restartStep: {do: func(sim *simulation, _ Step) {
		sim.setField(controlPlaneKind, controlPlaneName, sim.workload.timestamp(), "spec", "rollout", "after")
	}},
	adviceStep: {do: func(sim *simulation, _ Step) { sim.mixed.user.watching = true }},
	awayStep:   {maxDuration: 15 * time.Minute, do: func(sim *simulation, step Step) { sim.mixed.user.notBefore = sim.now.Add(step.Duration) }},
	destroyOneStep: {do: func(sim *simulation, step Step) {
		if members := sim.workload.members(); len(members) > 0 {
			sim.recovery.destroy(members[step.Choice%len(members)].instance)
		}
	}},
}

// The steps that drawMixedSteps chooses from. A repeated entry is more frequent.
var (
	lossesOfMachines = []string{destroyOneStep, destroyOneStep, destroyMostStep, destroyAllStep, cutOffMostStep, switchOffStep}
	badChanges       = []string{removedFlagStep, removedFlagStep, refusedFlagStep, brokenFlagStep, kubeletFailsStep, rollbackFailsStep, slowRestartStep}
	otherOperations  = []string{
		lastSnapshotStep, lastSnapshotStep, lastSnapshotStep, correctStep, correctStep, rotateStep, moveStep, moveStep, fragmentStep, restartStep,
		commandStep, replaceStep, recoverNowStep, snapshotPolicyStep, policyStep, "the user scales the control plane", "the user scales the workers",
		"the user deletes a control plane Machine", "an instance of a worker dies",
	}
	faultsOfAll = []string{
		killUpdatesStep, killRestoreStep, storeFailsStep, "the process dies during a write and restarts", "the user pauses the Cluster",
		"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks",
		"requests time out, some after they were applied", "the workload cluster is unreachable",
	}
)

// drawMixedSteps returns a change that often fails, and other operations, losses and faults during and after it.
func drawMixedSteps(seed uint64) (initialCluster, []Step) {
	random := rand.New(rand.NewPCG(seed, 0x6d69786564))
	steps := []Step{at(0, []string{onlyStep, onlyStep, ifPossibleStep, ifPossibleStep, replaceStep}[random.IntN(5)], 0, inBoth)}
	draw := func(count, fromSecond, seconds int, names ...string) {
		for range count {
			name := names[random.IntN(len(names))]
			lasts := time.Duration(float64(min(stepTypes[name].maxDuration, longestFault)) * (0.1 + 0.9*random.Float64())).Truncate(time.Second)
			steps = append(steps, at(fromSecond+random.IntN(seconds), name, lasts, random.IntN(1000)))
		}
	}
	draw(min(random.IntN(6), 1), 0, 1, snapshotPolicyStep)
	draw(min(random.IntN(4), 1), 20, 1, badChanges...)
	steps = append(steps, at(20, []string{minorStep, minorStep, minorStep, patchStep, fileStep}[random.IntN(5)], 0, inBoth))
	period := []int{40, 120, 300}[random.IntN(3)]
	draw(1+random.IntN(3), 15, period, otherOperations...)
	draw(random.IntN(3)/2, 20, period, lossesOfMachines...)
	draw(random.IntN(3), 15, period, faultsOfAll...)
	draw(1, 15, period, adviceStep, awayStep)
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return []initialCluster{large, small}[random.IntN(2)], steps
}
