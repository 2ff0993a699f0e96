// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
)

// scenarios are situations that random steps rarely reach. Each comment describes the failure that it guards against.
var scenarios = map[string]core.Scenario{
	// A step is skipped or repeated after a restart.
	"unattended recovery with dying processes": {DrawSeed: 0x63d1f08a2b9c47e5, Start: core.Large, Steps: []core.Step{
		core.At(10, DestroyMostStep, 0, 0), core.At(150, PolicyStep, 0, 0), core.At(150, KillRestoreStep, 3*time.Minute, 0),
	}},
	// Machines that do not answer are taken for dead.
	"the living majority is cut off": {DrawSeed: 0xb7420e9dc5613fa8, Start: core.Large, Steps: []core.Step{
		core.At(0, PolicyStep, 0, 0), core.At(10, CutOffMostStep, 8*time.Minute, 0), core.At(180, recoverStep, 0, 0),
	}},
	// Two of three members run, so the lost quorum is not reported.
	"a learner hides the lost quorum": {DrawSeed: 0x97e04d6c31fa58b2, Start: core.Small, Steps: []core.Step{
		core.At(0, "the user scales the control plane", 0, 1), core.At(0, voterDiesStep, 3*time.Minute, 0), core.At(0, recoverStep, 0, 0),
	}},
	// The data is restored before the provider has deleted them.
	"old members return during a recovery": {DrawSeed: 0x1e95c7a4d0f8362b, Start: core.Large, Steps: []core.Step{
		core.At(0, returnStep, 0, 0), core.At(0, recoverStep, 0, 0), core.At(10, SwitchOffStep, 5*time.Minute, 0),
	}},
	// The old members keep running, health checks replace the Machines without a Node, or old Nodes stay.
	"restore after all machines were replaced": {DrawSeed: 0x8ac3561fe27b90d4, Start: core.Large, Steps: []core.Step{
		core.At(0, "the user upgrades everything at once", 0, 0), core.At(480, restoreStep, 0, 0),
	}},
	// One failed connection leaves a worker without its Node, and a health check replaces it.
	"a young worker misses the restart of its kubelet": {DrawSeed: 0x3c7ae15b98d0642f, Start: core.Small, Steps: []core.Step{
		core.At(0, "the user scales the workers", 0, 2), core.At(0, silentWorkersStep, 0, 1), core.At(90, restoreStep, 0, 0),
	}},
	// Machines are deleted for a snapshot that cannot be read, or the new Machine starts an empty cluster.
	"total loss with a damaged snapshot": {DrawSeed: 0xf0487db3196ea25c, Start: core.Small, Steps: []core.Step{
		core.At(0, damageStep, 0, 0), core.At(0, recoverStep, 0, 0), core.At(10, DestroyAllStep, 0, 0),
	}},
	// The restore waits without end, or a command of the first restore undoes the second.
	"the target of a restore dies": {DrawSeed: 0x45be92c0783d1f6a, Start: core.Large, Steps: []core.Step{
		core.At(0, targetDiesStep, 0, 1), core.At(0, recoverStep, 0, 0), core.At(0, lateCommandsStep, 4*time.Minute, 0), core.At(10, restoreStep, 0, 0),
	}},
	// The snapshot returns the evicted Pods to a host that its provider is deleting.
	"a restore begins while a worker's host is deleted": {DrawSeed: 0x2b8e60f4d7a1935c, Start: core.Small, Steps: []core.Step{
		core.At(0, "the cloud is slow", time.Minute, 0),
		core.At(4, "the user deletes a worker Machine", 0, 0), core.At(5, "the user deletes a worker Machine", 0, 1), core.At(10, restoreStep, 0, 0),
	}},
	// The cache still shows the cordon that the snapshot has undone, so the evicted Pods return to the Node.
	"a restore interrupts a drain": {DrawSeed: 0xc5197d3a0e64fb82, Start: core.Small, Steps: []core.Step{
		core.At(0, "the disruption budget allows no eviction", 15*time.Second, 0),
		core.At(2, "the user deletes a worker Machine", 0, 0), core.At(3, "the user deletes a worker Machine", 0, 1),
		core.At(6, "watches of Nodes stall", time.Minute, 0), core.At(6, restoreStep, 0, 0),
	}},
	// Its Node is Ready in the snapshot, so the rollout deletes the only old worker that runs.
	"a worker fails before a restore during a rollout": {DrawSeed: 0x71fa4c08b93e2d65, Start: core.Small, Steps: []core.Step{
		core.At(0, "the user upgrades everything at once", 0, 0), core.At(23, cutOffAllStep, 3*time.Minute, 0),
		core.At(45, workerOffStep, 5*time.Minute, 1), core.At(110, recoverStep, 0, 0),
	}},
	// Two members are blocked at once, the leader is first, or the rollout is not awaited.
	DefragmentationScenario: {DrawSeed: 0xd92f6b38a41c05e7, Start: core.Large, Steps: []core.Step{
		core.At(0, "the user upgrades the control plane", 0, 0), core.At(2, FragmentStep, 0, 0), core.At(420, FragmentStep, 0, 0),
	}},
}

const DefragmentationScenario = "fragmented databases during and after a rollout"
