// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const (
	DestroyMostStep   = "most control planes are destroyed"
	DestroyAllStep    = "all control planes are destroyed"
	voterDiesStep     = "one of two voters will die while the third member is a learner"
	CutOffMostStep    = "most control planes are cut off"
	cutOffAllStep     = "all control planes are cut off"
	SwitchOffStep     = "most control planes are off"
	workerOffStep     = "a worker is off"
	snapshotStep      = "a snapshot is taken"
	damageStep        = "a snapshot is taken and damaged"
	StoreFailsStep    = "the store of snapshots fails"
	PolicyStep        = "the policy allows unattended recoveries"
	recoverStep       = "the user begins to follow the conditions"
	restoreStep       = "the user restores a snapshot"
	KillRestoreStep   = "processes die at the steps of a restore"
	lateCommandsStep  = "commands on machines time out and arrive late"
	targetDiesStep    = "the target of the next restore will die"
	returnStep        = "old members will boot during the next restore"
	staleRecordStep   = "the cache of Clusters will stall during the next restore"
	silentWorkersStep = "workers will miss the commands of two minutes during the next restore"
	FragmentStep      = "the databases of etcd become fragmented"
)

// restoreSteps have no weight, so the other kinds of runs never draw them.
var restoreSteps = map[string]core.StepType{
	DestroyMostStep: {Do: hitControlPlanes(false, func(r *Run, i *core.Instance, _ time.Duration) { r.Destroy(i) })},
	DestroyAllStep:  {Do: hitControlPlanes(true, func(r *Run, i *core.Instance, _ time.Duration) { r.Destroy(i) })},
	voterDiesStep: {MaxDuration: 10 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		runOf(sim).destroyBesideLearner(sim.Now.Add(step.Duration))
	}},
	CutOffMostStep: {MaxDuration: 12 * time.Minute, Do: hitControlPlanes(false, (*Run).cutOff)},
	cutOffAllStep:  {MaxDuration: 12 * time.Minute, Do: hitControlPlanes(true, (*Run).cutOff)},
	SwitchOffStep:  {MaxDuration: 12 * time.Minute, Do: hitControlPlanes(false, (*Run).switchOff)},
	workerOffStep: {MaxDuration: 8 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		if workers := sim.Cloud.RunningInstances(func(i *core.Instance) bool { return !i.ControlPlane && i.Registered }); len(workers) > 0 {
			runOf(sim).switchOff(workers[step.Choice%len(workers)], step.Duration)
		}
	}},
	snapshotStep: {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).TakeSnapshot() }},
	damageStep: {Do: func(sim *core.Simulation, _ core.Step) {
		r := runOf(sim)
		if r.TakeSnapshot(); len(r.Snapshots) > 1 { // without an API it hits an earlier one, which a restore may be using
			r.Snapshots[len(r.Snapshots)-1].damagedAt = sim.Now
		}
	}},
	StoreFailsStep: {MaxDuration: 6 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		sim.During(step, func() { runOf(sim).StoreFails = true }, func() { runOf(sim).StoreFails = false })
	}},
	PolicyStep:  {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).unattended = true }},
	recoverStep: {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).user.watching = true }},
	restoreStep: {Do: func(sim *core.Simulation, step core.Step) {
		runOf(sim).Request(runOf(sim).Snapshots[step.Choice%len(runOf(sim).Snapshots)].Name, nil)
	}},
	KillRestoreStep: {MaxDuration: 10 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		sim.During(step, func() { runOf(sim).killing = true }, func() { runOf(sim).killing = false })
	}},
	lateCommandsStep: {MaxDuration: 10 * time.Minute, Do: func(sim *core.Simulation, step core.Step) { runOf(sim).lateUntil = sim.Now.Add(step.Duration) }},
	targetDiesStep: {Do: duringRestore(func(r *Run) {
		record, _ := restore.RecordOf(r.Cluster())
		r.destroyWhenItExists(record.Target)
	})},
	returnStep: {Do: duringRestore(func(r *Run) {
		for _, i := range r.Instances() {
			if r.switchOn(i); r.Host(i.ProviderID).Fenced {
				r.switchOff(i, 20*time.Second)
			}
		}
	})},
	staleRecordStep: {Do: duringRestore(func(r *Run) {
		for _, p := range r.Sim.Processes {
			p.StalledUntil[core.ClusterKind.GroupKind()] = r.Sim.Now.Add(3 * time.Minute)
		}
	})},
	silentWorkersStep: {Do: duringRestore(func(r *Run) { r.workersSilentUntil = r.Sim.Now.Add(2 * time.Minute) })},
	FragmentStep: {Do: func(sim *core.Simulation, _ core.Step) {
		for _, m := range sim.Workload.Members() {
			runOf(sim).Host(m.Instance.ProviderID).fragmented = true
		}
	}},
}

// hitControlPlanes applies a fault to a majority of the running control planes, or to all.
func hitControlPlanes(all bool, fault func(*Run, *core.Instance, time.Duration)) func(*core.Simulation, core.Step) {
	return func(sim *core.Simulation, step core.Step) {
		running := sim.Cloud.RunningInstances(func(i *core.Instance) bool { return i.ControlPlane })
		for n := range running {
			if all || n <= len(running)/2 {
				fault(runOf(sim), running[(step.Choice+n)%len(running)], step.Duration)
			}
		}
	}
}

// duringRestore delays a fault until a restore reaches the step that Choice selects.
func duringRestore(fault func(*Run)) func(*core.Simulation, core.Step) {
	return func(sim *core.Simulation, step core.Step) {
		at := []restore.Step{restore.Fencing, restore.Starting, restore.Registering}[step.Choice%3]
		runOf(sim).onStep[at] = append(runOf(sim).onStep[at], func() {
			sim.Logf("* now: %s", step.Name)
			fault(runOf(sim))
		})
	}
}

func (r *Run) destroyBesideLearner(until time.Time) {
	if members := r.Sim.Workload.Members(); len(members) == 3 && members[2].Learner && members[2].Running {
		r.Destroy(members[0].Instance)
	} else if r.Sim.Now.Before(until) {
		r.Sim.After(time.Second, func() { r.destroyBesideLearner(until) })
	}
}

func (r *Run) destroyWhenItExists(machine string) {
	if i := r.Sim.InstanceOfMachine(machine); i != nil {
		r.Destroy(i)
	} else if r.Sim.Find(core.MachineKind, machine) != nil {
		r.Sim.After(10*time.Second, func() { r.destroyWhenItExists(machine) })
	}
}

// The steps that drawSteps chooses from. A repeated entry is more frequent.
var (
	changesBeforeLoss = []string{
		snapshotStep, snapshotStep, damageStep, FragmentStep, "the user scales the workers", "the user scales the control plane",
		"the user upgrades the control plane", "the user upgrades everything at once", "the user changes the template of the workers",
		"the user deletes a worker Machine", "the user deletes a control plane Machine",
	}
	losses = []string{DestroyMostStep, DestroyMostStep, DestroyAllStep, CutOffMostStep, cutOffAllStep, SwitchOffStep, restoreStep, restoreStep}

	faultsOfRestores = []string{
		KillRestoreStep, KillRestoreStep, lateCommandsStep, targetDiesStep, returnStep, staleRecordStep, StoreFailsStep, damageStep, workerOffStep,
		"the process dies during a write and restarts", "another process takes over while the old leader still runs",
		"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks",
		"requests time out, some after they were applied", "the workload cluster is unreachable", "watches of Nodes stall",
		"the user pauses the Cluster", "the user scales the workers", "the cloud is slow", "the user deletes a control plane Machine", silentWorkersStep,
	}
)

// drawSteps returns changes, a loss that may interrupt them, the start of a restore, and faults around it.
func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x65746364))
	var steps []core.Step
	draw := func(count, fromSecond, seconds int, names ...string) {
		for range count {
			name := names[random.IntN(len(names))]
			lasts := time.Duration(float64(core.StepTypes[name].MaxDuration) * (0.1 + 0.9*random.Float64())).Truncate(time.Second)
			steps = append(steps, core.At(fromSecond+random.IntN(seconds), name, lasts, random.IntN(1000)))
		}
	}
	loss := 20 + random.IntN(200)
	draw(random.IntN(5), 0, loss, changesBeforeLoss...)
	draw(1, loss, 1, losses...)
	draw(1+random.IntN(2), loss, 90, recoverStep, recoverStep, PolicyStep)
	draw(random.IntN(5), loss-15, 120, faultsOfRestores...)
	if random.IntN(5) == 0 {
		draw(1, loss+30, 300, losses...)
	}
	slices.SortStableFunc(steps, func(a, b core.Step) int { return cmp.Compare(a.At, b.At) })
	return []core.InitialCluster{core.Large, core.Large, core.Large, core.Small}[random.IntN(4)], steps
}
