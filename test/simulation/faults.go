// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
)

// faults are failures of processes, networks, machines and the cloud.
var faults = map[string]stepType{
	"the process dies during a write and restarts": {drawSeed: 0x1d7d0bbf5f0c339f, weight: 8, do: func(sim *simulation, step Step) {
		for _, p := range sim.processes {
			p.writesLeft = step.Choice % 12
		}
	}},
	"another process takes over while the old leader still runs": {drawSeed: 0x0bba36557f6f04e6, weight: 4, maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		if len(sim.processes) == 0 {
			return
		}
		old := sim.processes[0]
		sim.startProcess()
		sim.after(step.Duration, func() { old.kill(": it finds that it lost the leadership") })
	}},
	"the controllers are replaced by another version": {drawSeed: 0x0706c20c434bba75, weight: 4, do: func(sim *simulation, _ Step) {
		sim.nextVersion = !sim.nextVersion
		for _, p := range slices.Clone(sim.processes) {
			p.kill(": replaced by another version")
		}
	}},
	"the caches are stale because all watches break": {drawSeed: 0x60b7c4d41b6885d1, weight: 3, maxDuration: 2 * time.Minute, do: func(sim *simulation, step Step) {
		for _, p := range sim.processes {
			for _, kind := range sim.home().store.Kinds() {
				p.stalledUntil[kind] = sim.now.Add(step.Duration)
			}
		}
	}},
	"the cache of one kind is stale because its watch breaks": {drawSeed: 0x6d55c318271a7ac2, weight: 8, maxDuration: 4 * time.Minute, do: func(sim *simulation, step Step) {
		kinds := sim.home().store.Kinds()
		kind := kinds[step.Choice%len(kinds)]
		if step.Choice%3 == 0 {
			kind = machineKind.GroupKind() // the kind with the most failure modes
		}
		sim.logf("  kind: %s", kind.Kind)
		for _, p := range sim.processes {
			p.stalledUntil[kind] = sim.now.Add(step.Duration)
		}
	}},
	"the API server returns conflicts and throttles": {drawSeed: 0x429b98977fabe356, weight: 3, maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.apiFaults.conflicts, sim.apiFaults.throttling = 0.2, 0.2 }, func() { sim.apiFaults.conflicts, sim.apiFaults.throttling = 0, 0 })
	}},
	"requests time out, some after they were applied": {drawSeed: 0x2085efe442ffeae3, weight: 4, maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.apiFaults.lostRequests, sim.apiFaults.lostResponses = 0.15, 0.3 }, func() { sim.apiFaults.lostRequests, sim.apiFaults.lostResponses = 0, 0 })
	}},
	"delete requests time out and arrive late": {drawSeed: 0x2f7bfd07a13a2394, weight: 2, maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.apiFaults.lateDeletesUntil = sim.now.Add(step.Duration) }, func() { sim.apiFaults.lateDeletesUntil = time.Time{} })
	}},
	"watches of Nodes stall": {drawSeed: 0xe23142ce91bc9050, weight: 3, maxDuration: time.Minute, do: func(sim *simulation, step Step) {
		if sim.workload.staleNodes == nil {
			sim.during(step, sim.workload.freezeNodeCaches, sim.workload.resumeNodeCaches)
		}
	}},
	"the workload cluster is unreachable": {drawSeed: 0xeb9cd67f17fd466d, weight: 4, maxDuration: 8 * time.Minute, do: func(sim *simulation, step Step) { sim.disconnectWorkload(step) }},
	"the connection to the workload cluster flaps": {drawSeed: 0x573bcbb9c454e829, weight: 2, maxDuration: 7 * time.Minute, do: func(sim *simulation, step Step) {
		step.Duration /= 7 // disconnected four times, with equal pauses
		for i := range 4 {
			sim.after(time.Duration(i)*2*step.Duration, func() { sim.disconnectWorkload(step) })
		}
	}},
	"an instance of a worker dies":                            {drawSeed: 0xdf7c076df04bfa8c, weight: 4, do: func(sim *simulation, step Step) { sim.stopInstance(step, false, true) }},
	"an instance of a worker is stopped for a while":          {drawSeed: 0x28d7dd86a9053d0f, weight: 2, maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) { sim.stopInstance(step, false, false) }},
	"an instance of the control plane dies":                   {drawSeed: 0x5657a6dc00dba511, weight: 4, do: func(sim *simulation, step Step) { sim.stopInstance(step, true, true) }},
	"an instance of the control plane is stopped for a while": {drawSeed: 0xfcf82126bf18a1c5, weight: 3, maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) { sim.stopInstance(step, true, false) }},
	"new instances never join": {drawSeed: 0x1efe0fcafd27a4ef, weight: 2, maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.cloud.instancesNeverJoin = true }, func() { sim.cloud.instancesNeverJoin = false })
	}},
	"the cloud quota is exhausted": {drawSeed: 0x0657d472ee25446b, weight: 2, maxDuration: 8 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.cloud.quotaExceeded = true }, func() { sim.cloud.quotaExceeded = false })
	}},
	"the cloud creates instances but its responses are lost": {drawSeed: 0xf3f6a90214ec765a, weight: 2, maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.cloud.losesResponses = true }, func() { sim.cloud.losesResponses = false })
	}},
	"the cloud is slow": {drawSeed: 0x7ecb8e16bc875d0c, weight: 2, maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.cloud.delay = time.Minute }, func() { sim.cloud.delay = 0 })
	}},
	"etcd learners do not catch up": {drawSeed: 0xe45cd3fd4da7f8c6, weight: 2, maxDuration: 4 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.workload.learnersStall = true }, func() { sim.workload.learnersStall = false })
	}},
	"new etcd members never start": {drawSeed: 0x96346e6ac11fbc3b, weight: 2, maxDuration: 4 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.workload.newMembersStall = true }, func() { sim.workload.newMembersStall = false })
	}},
	"the disruption budget allows no eviction": {drawSeed: 0xb22f509b76adb8ad, weight: 3, maxDuration: 8 * time.Minute, do: func(sim *simulation, step Step) {
		setExhausted := func(exhausted bool) func() {
			return func() {
				if sim.workload.budgetExhausted = exhausted; exhausted {
					sim.workload.updateDisruptionBudget(appReplicas) // the invariant applies from now on, also during an outage
				}
				sim.workload.soon(sim.workload.schedulePods)
			}
		}
		sim.during(step, setExhausted(true), setExhausted(false))
	}},
	"the clock jumps": {drawSeed: 0x570b15709ee44757, weight: 2, do: func(sim *simulation, step Step) {
		for _, p := range sim.processes {
			p.clockSkew += time.Duration(step.Choice%20-5) * 30 * time.Second
			sim.logf("  by %s", p.clockSkew)
		}
	}},
}

// disconnectWorkload interrupts the connection to the workload cluster.
func (sim *simulation) disconnectWorkload(step Step) {
	sim.during(step, func() { sim.workload.disconnected = true; sim.workload.scheduleProbe() }, func() { sim.workload.disconnected = false; sim.workload.scheduleProbe() })
}

// stopInstance stops an instance, permanently or for the duration of the step. It never causes a
// permanent loss of the etcd quorum, which is left to restoreSteps.
func (sim *simulation) stopInstance(step Step, controlPlane, forGood bool) {
	candidates := sim.cloud.runningInstances(func(i *instance) bool { return i.controlPlane == controlPlane && i.registered })
	if len(candidates) == 0 {
		return
	}
	slices.SortFunc(candidates, func(a, b *instance) int { return strings.Compare(a.name, b.name) }) // the order of Machines
	stopped := candidates[step.Choice%len(candidates)]
	if controlPlane && forGood {
		voters, running := 0, 0
		for _, m := range sim.workload.members() {
			if m.instance == stopped {
				continue
			}
			voters++
			if m.Running && !m.Learner {
				running++
			}
		}
		if running < etcdmodel.Quorum(voters+1) {
			sim.logf("  skipped: it would cost the quorum permanently")
			return
		}
	}
	sim.logf("  instance: %s", stopped.name)
	if forGood {
		stopped.terminated = true
		sim.workload.setRunning(stopped, false)
		return
	}
	sim.during(step, func() { sim.workload.setRunning(stopped, false) }, func() { sim.workload.setRunning(stopped, true) })
}
