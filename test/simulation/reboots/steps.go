// SPDX-License-Identifier: Apache-2.0

package reboots

import (
	"math/rand/v2"
	"time"

	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// The choice of a step for one host counts the control planes first.
const (
	RebootStep   = "the user reboots all hosts"
	MaintainStep = "the user maintains a host"

	patchStep      = "the user patches and reboots all hosts"
	cancelStep     = "the user cancels the reboots"
	cordonStep     = "the user cordons the Node of a host"
	uncordonStep   = "the user will uncordon a Node during its care"
	deleteStep     = "the user will delete a Machine during its care"
	powerStep      = "a host will lose power during its care"
	stallStep      = "a second process will start with stale caches during a care"
	patchFailsStep = "the next patch command fails"
	bootHangsStep  = "the next reboot hangs"
	killStep       = "processes die at the steps of reboots"

	budgetStep = "the disruption budget allows no eviction"
	stopStep   = "an instance of the control plane is stopped for a while"
)

// rebootSteps have no weight, so the other kinds of runs never draw them.
var rebootSteps = map[string]core.StepType{
	RebootStep:     {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).requestReboots(false) }},
	patchStep:      {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).requestReboots(true) }},
	cancelStep:     {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).cancel() }},
	patchFailsStep: {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).patchFails = true }},
	bootHangsStep:  {Do: func(sim *core.Simulation, _ core.Step) { runOf(sim).bootHangs = true }},
	MaintainStep:   onHost(6*time.Minute, (*run).maintain),
	cordonStep:     onHost(0, func(r *run, h *host, _ core.Step) { r.setCordon(h, true) }),
	uncordonStep:   duringCare(func(r *run, h *host) { r.setCordon(h, false) }),
	deleteStep:     duringCare(func(r *run, h *host) { r.sim.DeleteIfExists(core.MachineKind, h.Name) }),
	powerStep: duringCare(func(r *run, h *host) {
		r.switchOff(h)
		r.sim.After(time.Minute, func() { r.switchOn(h) })
	}),
	stallStep: duringCare(func(r *run, _ *host) {
		for _, name := range []string{"the caches are stale because all watches break", "another process takes over while the old leader still runs"} {
			core.StepTypes[name].Do(r.sim, core.Step{Duration: time.Minute})
		}
	}),
	killStep: {MaxDuration: 5 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		sim.During(step, func() { runOf(sim).killing = true }, func() { runOf(sim).killing = false })
	}},
}

func onHost(longest time.Duration, do func(*run, *host, core.Step)) core.StepType {
	return core.StepType{MaxDuration: longest, Do: func(sim *core.Simulation, step core.Step) {
		if all := runOf(sim).all(); len(all) > 0 {
			do(runOf(sim), all[step.Choice%len(all)], step)
		}
	}}
}

// duringCare waits for the next Machine that reaches the chosen step.
func duringCare(do func(*run, *host)) core.StepType {
	steps := []hostcare.Step{hostcare.Admitted, hostcare.Draining, hostcare.Drained, hostcare.Stopping, hostcare.Away, hostcare.Verifying, hostcare.Returning}
	return core.StepType{Do: func(sim *core.Simulation, step core.Step) {
		r, at := runOf(sim), steps[step.Choice%len(steps)]
		r.onStep[at] = append(r.onStep[at], func(h *host) {
			sim.Logf("* now, for %s: %s", h.Name, step.Name)
			do(r, h)
		})
	}}
}

// The clusters of these runs.
var (
	Large = core.InitialCluster{ControlPlanes: 3, Workers: 2, OnHosts: true}
	Small = core.InitialCluster{ControlPlanes: 1, Workers: 2, OnHosts: true}
)

var scenarios = map[string]core.Scenario{
	"maintenance of two control planes": {DrawSeed: 0x71c4e0a95b3d826f, Start: Large, Steps: []core.Step{
		core.At(5, MaintainStep, 20*time.Second, 0), core.At(5, MaintainStep, 20*time.Second, 1), core.At(50, MaintainStep, 10*time.Second, 2),
	}},
	"maintenance beside a stopped control plane": {DrawSeed: 0xe82b57d10c9f4a36, Start: Large, Steps: []core.Step{
		core.At(0, stopStep, 150*time.Second, 1), core.At(125, MaintainStep, time.Minute, 2),
	}},
	"reboots meet a budget and a long maintenance": {DrawSeed: 0x2d96f3b8a4071ce5, Start: Small, Steps: []core.Step{
		core.At(0, budgetStep, 20*time.Second, 0), core.At(5, MaintainStep, 6*time.Minute, 2),
		core.At(6, MaintainStep, 10*time.Second, 1), // either worker may have all Pods
		core.At(240, RebootStep, 0, 0),
	}},
	"a patch command fails": {DrawSeed: 0xb05a1c7e68d2f943, Start: Small, Steps: []core.Step{
		core.At(0, patchFailsStep, 0, 0), core.At(5, patchStep, 0, 0),
	}},
}

// Disturbances are the user actions and faults of package core that these runs draw.
var Disturbances = []string{
	"the user scales the workers", "the user scales the control plane", "the user upgrades everything at once", "the user pauses the Cluster",
	"the user deletes a control plane Machine", "the user deletes a worker Machine",
	"the process dies during a write and restarts", "another process takes over while the old leader still runs",
	"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks", "watches of Nodes stall",
	"the API server returns conflicts and throttles", "requests time out, some after they were applied", "the workload cluster is unreachable",
	"an instance of a worker dies", "an instance of the control plane dies", stopStep, budgetStep,
}

func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x7265626f6f74))
	return []core.InitialCluster{Large, Large, Small}[random.IntN(3)], core.InOrder(
		core.DrawSteps(random, 1+random.IntN(3), 2*time.Minute, RebootStep, patchStep, MaintainStep, MaintainStep),
		core.DrawSteps(random, random.IntN(3), 2*time.Minute,
			cancelStep, cordonStep, uncordonStep, deleteStep, powerStep, stallStep, patchFailsStep, bootHangsStep, killStep),
		core.DrawSteps(random, random.IntN(4), 4*time.Minute, Disturbances...),
	)
}
