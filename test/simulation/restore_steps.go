// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/model/restore"
)

const (
	destroyMostStep   = "most control planes are destroyed"
	destroyAllStep    = "all control planes are destroyed"
	voterDiesStep     = "one of two voters will die while the third member is a learner"
	cutOffMostStep    = "most control planes are cut off"
	cutOffAllStep     = "all control planes are cut off"
	switchOffStep     = "most control planes are off"
	workerOffStep     = "a worker is off"
	snapshotStep      = "a snapshot is taken"
	damageStep        = "a snapshot is taken and damaged"
	storeFailsStep    = "the store of snapshots fails"
	policyStep        = "the policy allows unattended recoveries"
	recoverStep       = "the user begins to follow the conditions"
	restoreStep       = "the user restores a snapshot"
	killRestoreStep   = "processes die at the steps of a restore"
	lateCommandsStep  = "commands on machines time out and arrive late"
	targetDiesStep    = "the target of the next restore will die"
	returnStep        = "old members will boot during the next restore"
	staleRecordStep   = "the cache of Clusters will stall during the next restore"
	silentWorkersStep = "workers will miss the commands of two minutes during the next restore"
	fragmentStep      = "the databases of etcd become fragmented"
)

// restoreSteps have no weight, so the other kinds of runs never draw them.
var restoreSteps = map[string]stepType{
	destroyMostStep: {do: hitControlPlanes(false, func(r *recovery, i *instance, _ time.Duration) { r.destroy(i) })},
	destroyAllStep:  {do: hitControlPlanes(true, func(r *recovery, i *instance, _ time.Duration) { r.destroy(i) })},
	voterDiesStep:   {maxDuration: 10 * time.Minute, do: func(sim *simulation, step Step) { sim.recovery.destroyBesideLearner(sim.now.Add(step.Duration)) }},
	cutOffMostStep:  {maxDuration: 12 * time.Minute, do: hitControlPlanes(false, (*recovery).cutOff)},
	cutOffAllStep:   {maxDuration: 12 * time.Minute, do: hitControlPlanes(true, (*recovery).cutOff)},
	switchOffStep:   {maxDuration: 12 * time.Minute, do: hitControlPlanes(false, (*recovery).switchOff)},
	workerOffStep: {maxDuration: 8 * time.Minute, do: func(sim *simulation, step Step) {
		if workers := sim.cloud.runningInstances(func(i *instance) bool { return !i.controlPlane && i.registered }); len(workers) > 0 {
			sim.recovery.switchOff(workers[step.Choice%len(workers)], step.Duration)
		}
	}},
	snapshotStep: {do: func(sim *simulation, _ Step) { sim.recovery.takeSnapshot() }},
	damageStep: {do: func(sim *simulation, _ Step) {
		r := sim.recovery
		if r.takeSnapshot(); len(r.snapshots) > 1 { // without an API it hits an earlier one, which a restore may be using
			r.snapshots[len(r.snapshots)-1].damagedAt = sim.now
		}
	}},
	storeFailsStep: {maxDuration: 6 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.recovery.storeFails = true }, func() { sim.recovery.storeFails = false })
	}},
	policyStep:  {do: func(sim *simulation, _ Step) { sim.recovery.unattended = true }},
	recoverStep: {do: func(sim *simulation, _ Step) { sim.recovery.user.watching = true }},
	restoreStep: {do: func(sim *simulation, step Step) {
		sim.recovery.request(sim.recovery.snapshots[step.Choice%len(sim.recovery.snapshots)].Name, nil)
	}},
	killRestoreStep: {maxDuration: 10 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.recovery.killing = true }, func() { sim.recovery.killing = false })
	}},
	lateCommandsStep: {maxDuration: 10 * time.Minute, do: func(sim *simulation, step Step) { sim.recovery.lateUntil = sim.now.Add(step.Duration) }},
	targetDiesStep: {do: duringRestore(func(r *recovery) {
		record, _ := restore.RecordOf(r.cluster())
		r.destroyWhenItExists(record.Target)
	})},
	returnStep: {do: duringRestore(func(r *recovery) {
		for _, i := range r.instances() {
			if r.switchOn(i); r.host(i.providerID).fenced {
				r.switchOff(i, 20*time.Second)
			}
		}
	})},
	staleRecordStep: {do: duringRestore(func(r *recovery) {
		for _, p := range r.sim.processes {
			p.stalledUntil[clusterKind.GroupKind()] = r.sim.now.Add(3 * time.Minute)
		}
	})},
	silentWorkersStep: {do: duringRestore(func(r *recovery) { r.workersSilentUntil = r.sim.now.Add(2 * time.Minute) })},
	fragmentStep: {do: func(sim *simulation, _ Step) {
		for _, m := range sim.workload.members() {
			sim.recovery.host(m.instance.providerID).fragmented = true
		}
	}},
}

// hitControlPlanes applies a fault to a majority of the running control planes, or to all.
func hitControlPlanes(all bool, fault func(*recovery, *instance, time.Duration)) func(*simulation, Step) {
	return func(sim *simulation, step Step) {
		running := sim.cloud.runningInstances(func(i *instance) bool { return i.controlPlane })
		for n := range running {
			if all || n <= len(running)/2 {
				fault(sim.recovery, running[(step.Choice+n)%len(running)], step.Duration)
			}
		}
	}
}

// duringRestore delays a fault until a restore reaches the step that Choice selects.
func duringRestore(fault func(*recovery)) func(*simulation, Step) {
	return func(sim *simulation, step Step) {
		at := []restore.Step{restore.Fencing, restore.Starting, restore.Registering}[step.Choice%3]
		sim.recovery.onStep[at] = append(sim.recovery.onStep[at], func() {
			sim.logf("* now: %s", step.Name)
			fault(sim.recovery)
		})
	}
}

func (r *recovery) destroyBesideLearner(until time.Time) {
	if members := r.sim.workload.members(); len(members) == 3 && members[2].Learner && members[2].Running {
		r.destroy(members[0].instance)
	} else if r.sim.now.Before(until) {
		r.sim.after(time.Second, func() { r.destroyBesideLearner(until) })
	}
}

func (r *recovery) destroyWhenItExists(machine string) {
	if i := r.sim.instanceOfMachine(machine); i != nil {
		r.destroy(i)
	} else if r.sim.find(machineKind, machine) != nil {
		r.sim.after(10*time.Second, func() { r.destroyWhenItExists(machine) })
	}
}

// The steps that drawRestoreSteps chooses from. A repeated entry is more frequent.
var (
	changesBeforeLoss = []string{
		snapshotStep, snapshotStep, damageStep, fragmentStep, "the user scales the workers", "the user scales the control plane",
		"the user upgrades the control plane", "the user upgrades everything at once", "the user changes the template of the workers",
		"the user deletes a worker Machine", "the user deletes a control plane Machine",
	}
	losses = []string{destroyMostStep, destroyMostStep, destroyAllStep, cutOffMostStep, cutOffAllStep, switchOffStep, restoreStep, restoreStep}

	faultsOfRestores = []string{
		killRestoreStep, killRestoreStep, lateCommandsStep, targetDiesStep, returnStep, staleRecordStep, storeFailsStep, damageStep, workerOffStep,
		"the process dies during a write and restarts", "another process takes over while the old leader still runs",
		"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks",
		"requests time out, some after they were applied", "the workload cluster is unreachable", "watches of Nodes stall",
		"the user pauses the Cluster", "the user scales the workers", "the cloud is slow", "the user deletes a control plane Machine", silentWorkersStep,
	}
)

// drawRestoreSteps returns changes, a loss that may interrupt them, the start of a recovery, and faults around it.
func drawRestoreSteps(seed uint64) (initialCluster, []Step) {
	random := rand.New(rand.NewPCG(seed, 0x65746364))
	var steps []Step
	draw := func(count, fromSecond, seconds int, names ...string) {
		for range count {
			name := names[random.IntN(len(names))]
			lasts := time.Duration(float64(stepTypes[name].maxDuration) * (0.1 + 0.9*random.Float64())).Truncate(time.Second)
			steps = append(steps, at(fromSecond+random.IntN(seconds), name, lasts, random.IntN(1000)))
		}
	}
	loss := 20 + random.IntN(200)
	draw(random.IntN(5), 0, loss, changesBeforeLoss...)
	draw(1, loss, 1, losses...)
	draw(1+random.IntN(2), loss, 90, recoverStep, recoverStep, policyStep)
	draw(random.IntN(5), loss-15, 120, faultsOfRestores...)
	if random.IntN(5) == 0 {
		draw(1, loss+30, 300, losses...)
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return []initialCluster{large, large, large, small}[random.IntN(4)], steps
}
