// SPDX-License-Identifier: Apache-2.0

package simulation

import "time"

// restoreScenarios are situations that random steps rarely reach. Each comment describes the failure that it guards against.
var restoreScenarios = map[string]scenario{
	// A step is skipped or repeated after a restart.
	"unattended recovery with dying processes": {drawSeed: 0x63d1f08a2b9c47e5, start: large, steps: []Step{
		at(10, destroyMostStep, 0, 0), at(150, policyStep, 0, 0), at(150, killRestoreStep, 3*time.Minute, 0),
	}},
	// Machines that do not answer are taken for dead.
	"the living majority is cut off": {drawSeed: 0xb7420e9dc5613fa8, start: large, steps: []Step{
		at(0, policyStep, 0, 0), at(10, cutOffMostStep, 8*time.Minute, 0), at(180, recoverStep, 0, 0),
	}},
	// Two of three members run, so the lost quorum is not reported.
	"a learner hides the lost quorum": {drawSeed: 0x97e04d6c31fa58b2, start: small, steps: []Step{
		at(0, "the user scales the control plane", 0, 1), at(0, voterDiesStep, 3*time.Minute, 0), at(0, recoverStep, 0, 0),
	}},
	// The data is restored before the provider has deleted them.
	"old members return during a recovery": {drawSeed: 0x1e95c7a4d0f8362b, start: large, steps: []Step{
		at(0, returnStep, 0, 0), at(0, recoverStep, 0, 0), at(10, switchOffStep, 5*time.Minute, 0),
	}},
	// The old members keep running, health checks replace the Machines without a Node, or old Nodes stay.
	"restore after all machines were replaced": {drawSeed: 0x8ac3561fe27b90d4, start: large, steps: []Step{
		at(0, "the user upgrades everything at once", 0, 0), at(480, restoreStep, 0, 0),
	}},
	// One failed connection leaves a worker without its Node, and a health check replaces it.
	"a young worker misses the restart of its kubelet": {drawSeed: 0x3c7ae15b98d0642f, start: small, steps: []Step{
		at(0, "the user scales the workers", 0, 2), at(0, silentWorkersStep, 0, 1), at(90, restoreStep, 0, 0),
	}},
	// Machines are deleted for a snapshot that cannot be read, or the new Machine starts an empty cluster.
	"total loss with a damaged snapshot": {drawSeed: 0xf0487db3196ea25c, start: small, steps: []Step{
		at(0, damageStep, 0, 0), at(0, recoverStep, 0, 0), at(10, destroyAllStep, 0, 0),
	}},
	// The restore waits without end, or a command of the first restore undoes the second.
	"the target of a restore dies": {drawSeed: 0x45be92c0783d1f6a, start: large, steps: []Step{
		at(0, targetDiesStep, 0, 1), at(0, recoverStep, 0, 0), at(0, lateCommandsStep, 4*time.Minute, 0), at(10, restoreStep, 0, 0),
	}},
	// The snapshot returns the evicted Pods to a host that its provider is deleting.
	"a restore begins while a worker's host is deleted": {drawSeed: 0x2b8e60f4d7a1935c, start: small, steps: []Step{
		at(0, "the cloud is slow", time.Minute, 0),
		at(4, "the user deletes a worker Machine", 0, 0), at(5, "the user deletes a worker Machine", 0, 1), at(10, restoreStep, 0, 0),
	}},
	// The cache still shows the cordon that the snapshot has undone, so the evicted Pods return to the Node.
	"a restore interrupts a drain": {drawSeed: 0xc5197d3a0e64fb82, start: small, steps: []Step{
		at(0, "the disruption budget allows no eviction", 15*time.Second, 0),
		at(2, "the user deletes a worker Machine", 0, 0), at(3, "the user deletes a worker Machine", 0, 1),
		at(6, "watches of Nodes stall", time.Minute, 0), at(6, restoreStep, 0, 0),
	}},
	// Its Node is Ready in the snapshot, so the rollout deletes the only old worker that runs.
	"a worker fails before a restore during a rollout": {drawSeed: 0x71fa4c08b93e2d65, start: small, steps: []Step{
		at(0, "the user upgrades everything at once", 0, 0), at(23, cutOffAllStep, 3*time.Minute, 0),
		at(45, workerOffStep, 5*time.Minute, 1), at(110, recoverStep, 0, 0),
	}},
	// Two members are blocked at once, the leader is first, or the rollout is not awaited.
	defragmentationScenario: {drawSeed: 0xd92f6b38a41c05e7, start: large, steps: []Step{
		at(0, "the user upgrades the control plane", 0, 0), at(2, fragmentStep, 0, 0), at(420, fragmentStep, 0, 0),
	}},
}

const defragmentationScenario = "fragmented databases during and after a rollout"
