// SPDX-License-Identifier: Apache-2.0

package core

import (
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
)

// faults are failures of processes, networks, machines and the cloud.
var faults = map[string]StepType{
	"the process dies during a write and restarts": {DrawSeed: 0x1d7d0bbf5f0c339f, Weight: 8, Do: func(sim *Simulation, step Step) {
		for _, p := range sim.Processes {
			p.WritesLeft = step.Choice % 12
		}
	}},
	"another process takes over while the old leader still runs": {DrawSeed: 0x0bba36557f6f04e6, Weight: 4, MaxDuration: 3 * time.Minute,
		Do: func(sim *Simulation, step Step) {
			if len(sim.Processes) == 0 {
				return
			}
			old := sim.Processes[0]
			sim.StartProcess()
			sim.After(step.Duration, func() { old.Kill(": it finds that it lost the leadership") })
		}},
	"the controllers are replaced by another version": {DrawSeed: 0x0706c20c434bba75, Weight: 4, Do: func(sim *Simulation, _ Step) {
		sim.NextVersion = !sim.NextVersion
		for _, p := range slices.Clone(sim.Processes) {
			p.Kill(": replaced by another version")
		}
	}},
	"the caches are stale because all watches break": {DrawSeed: 0x60b7c4d41b6885d1, Weight: 3, MaxDuration: 2 * time.Minute,
		Do: func(sim *Simulation, step Step) {
			for _, p := range sim.Processes {
				for _, kind := range sim.Home().Store.Kinds() {
					p.StalledUntil[kind] = sim.Now.Add(step.Duration)
				}
			}
		}},
	"the cache of one kind is stale because its watch breaks": {DrawSeed: 0x6d55c318271a7ac2, Weight: 8, MaxDuration: 4 * time.Minute,
		Do: func(sim *Simulation, step Step) {
			kinds := sim.Home().Store.Kinds()
			kind := kinds[step.Choice%len(kinds)]
			if step.Choice%3 == 0 {
				kind = MachineKind.GroupKind() // the kind with the most failure modes
			}
			sim.Logf("  kind: %s", kind.Kind)
			for _, p := range sim.Processes {
				p.StalledUntil[kind] = sim.Now.Add(step.Duration)
			}
		}},
	"the API server returns conflicts and throttles": {DrawSeed: 0x429b98977fabe356, Weight: 3, MaxDuration: 3 * time.Minute,
		Do: func(sim *Simulation, step Step) {
			sim.During(step, func() { sim.APIFaults.conflicts, sim.APIFaults.throttling = 0.2, 0.2 },
				func() { sim.APIFaults.conflicts, sim.APIFaults.throttling = 0, 0 })
		}},
	"requests time out, some after they were applied": {DrawSeed: 0x2085efe442ffeae3, Weight: 4, MaxDuration: 3 * time.Minute,
		Do: func(sim *Simulation, step Step) {
			sim.During(step, func() { sim.APIFaults.lostRequests, sim.APIFaults.lostResponses = 0.15, 0.3 },
				func() { sim.APIFaults.lostRequests, sim.APIFaults.lostResponses = 0, 0 })
		}},
	"delete requests time out and arrive late": {DrawSeed: 0x2f7bfd07a13a2394, Weight: 2, MaxDuration: 5 * time.Minute, Do: func(sim *Simulation, step Step) {
		sim.During(step, func() { sim.APIFaults.lateDeletesUntil = sim.Now.Add(step.Duration) }, func() { sim.APIFaults.lateDeletesUntil = time.Time{} })
	}},
	"watches of Nodes stall": {DrawSeed: 0xe23142ce91bc9050, Weight: 3, MaxDuration: time.Minute, Do: func(sim *Simulation, step Step) {
		if sim.Workload.StaleNodes == nil {
			sim.During(step, sim.Workload.FreezeNodeCaches, sim.Workload.ResumeNodeCaches)
		}
	}},
	"the workload cluster is unreachable": {DrawSeed: 0xeb9cd67f17fd466d, Weight: 4, MaxDuration: 8 * time.Minute,
		Do: func(sim *Simulation, step Step) { sim.disconnectWorkload(step) }},
	"the connection to the workload cluster flaps": {DrawSeed: 0x573bcbb9c454e829, Weight: 2, MaxDuration: 7 * time.Minute, Do: func(sim *Simulation, step Step) {
		step.Duration /= 7 // disconnected four times, with equal pauses
		for i := range 4 {
			sim.After(time.Duration(i)*2*step.Duration, func() { sim.disconnectWorkload(step) })
		}
	}},
	"an instance of a worker dies": {DrawSeed: 0xdf7c076df04bfa8c, Weight: 4,
		Do: func(sim *Simulation, step Step) { sim.stopInstance(step, false, true) }},
	"an instance of a worker is stopped for a while": {DrawSeed: 0x28d7dd86a9053d0f, Weight: 2, MaxDuration: 5 * time.Minute,
		Do: func(sim *Simulation, step Step) { sim.stopInstance(step, false, false) }},
	"an instance of the control plane dies": {DrawSeed: 0x5657a6dc00dba511, Weight: 4,
		Do: func(sim *Simulation, step Step) { sim.stopInstance(step, true, true) }},
	"an instance of the control plane is stopped for a while": {DrawSeed: 0xfcf82126bf18a1c5, Weight: 3, MaxDuration: 5 * time.Minute,
		Do: func(sim *Simulation, step Step) { sim.stopInstance(step, true, false) }},
	"new instances never join": {DrawSeed: 0x1efe0fcafd27a4ef, Weight: 2, MaxDuration: 3 * time.Minute, Do: func(sim *Simulation, step Step) {
		sim.During(step, func() { sim.Cloud.instancesNeverJoin = true }, func() { sim.Cloud.instancesNeverJoin = false })
	}},
	"the cloud quota is exhausted": {DrawSeed: 0x0657d472ee25446b, Weight: 2, MaxDuration: 8 * time.Minute, Do: func(sim *Simulation, step Step) {
		sim.During(step, func() { sim.Cloud.quotaExceeded = true }, func() { sim.Cloud.quotaExceeded = false })
	}},
	"the cloud creates instances but its responses are lost": {DrawSeed: 0xf3f6a90214ec765a, Weight: 2, MaxDuration: 5 * time.Minute,
		Do: func(sim *Simulation, step Step) {
			sim.During(step, func() { sim.Cloud.losesResponses = true }, func() { sim.Cloud.losesResponses = false })
		}},
	"the cloud is slow": {DrawSeed: 0x7ecb8e16bc875d0c, Weight: 2, MaxDuration: 5 * time.Minute, Do: func(sim *Simulation, step Step) {
		sim.During(step, func() { sim.Cloud.delay = time.Minute }, func() { sim.Cloud.delay = 0 })
	}},
	"etcd learners do not catch up": {DrawSeed: 0xe45cd3fd4da7f8c6, Weight: 2, MaxDuration: 4 * time.Minute, Do: func(sim *Simulation, step Step) {
		sim.During(step, func() { sim.Workload.learnersStall = true }, func() { sim.Workload.learnersStall = false })
	}},
	"new etcd members never start": {DrawSeed: 0x96346e6ac11fbc3b, Weight: 2, MaxDuration: 4 * time.Minute, Do: func(sim *Simulation, step Step) {
		sim.During(step, func() { sim.Workload.newMembersStall = true }, func() { sim.Workload.newMembersStall = false })
	}},
	"the disruption budget allows no eviction": {DrawSeed: 0xb22f509b76adb8ad, Weight: 3, MaxDuration: 8 * time.Minute, Do: func(sim *Simulation, step Step) {
		setExhausted := func(exhausted bool) func() {
			return func() {
				if sim.Workload.budgetExhausted = exhausted; exhausted {
					sim.Workload.updateDisruptionBudget(appReplicas) // the invariant applies from now on, also during an outage
				}
				sim.Workload.Soon(sim.Workload.schedulePods)
			}
		}
		sim.During(step, setExhausted(true), setExhausted(false))
	}},
	"the clock jumps": {DrawSeed: 0x570b15709ee44757, Weight: 2, Do: func(sim *Simulation, step Step) {
		for _, p := range sim.Processes {
			p.clockSkew += time.Duration(step.Choice%20-5) * 30 * time.Second
			sim.Logf("  by %s", p.clockSkew)
		}
	}},
}

// disconnectWorkload interrupts the connection to the workload cluster.
func (sim *Simulation) disconnectWorkload(step Step) {
	sim.During(step, func() { sim.Workload.disconnected = true; sim.Workload.scheduleProbe() },
		func() { sim.Workload.disconnected = false; sim.Workload.scheduleProbe() })
}

// stopInstance stops an instance, permanently or for the duration of the step. It never causes a
// permanent loss of the etcd quorum, which is left to package restores.
func (sim *Simulation) stopInstance(step Step, controlPlane, forGood bool) {
	candidates := sim.Cloud.RunningInstances(func(i *Instance) bool { return i.ControlPlane == controlPlane && i.Registered })
	if len(candidates) == 0 {
		return
	}
	slices.SortFunc(candidates, func(a, b *Instance) int { return strings.Compare(a.Name, b.Name) }) // the order of Machines
	stopped := candidates[step.Choice%len(candidates)]
	if controlPlane && forGood {
		voters, running := 0, 0
		for _, m := range sim.Workload.Members() {
			if m.Instance == stopped {
				continue
			}
			voters++
			if m.Running && !m.Learner {
				running++
			}
		}
		if running < etcdmodel.Quorum(voters+1) {
			sim.Logf("  skipped: it would cost the quorum permanently")
			return
		}
	}
	sim.Logf("  instance: %s", stopped.Name)
	if forGood {
		stopped.Terminated = true
		sim.Workload.SetRunning(stopped, false)
		return
	}
	sim.During(step, func() { sim.Workload.SetRunning(stopped, false) }, func() { sim.Workload.SetRunning(stopped, true) })
}
