// SPDX-License-Identifier: Apache-2.0

package moves

import (
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
)

// The writes of a Cluster and its fences in a move without a repetition.
const (
	commitWrite  = 7
	releaseWrite = 9
)

// killedAfter kills the next command when one of these writes has taken effect.
func killedAfter(seconds, write int) core.Step { return core.At(seconds, killStep, 0, (write-1)*4+3) }

// scenarios are situations that random steps rarely reach. Each comment describes the failure that it guards against.
var scenarios = map[string]core.Scenario{
	// The tool ends the pause, or creates the Cluster again.
	"GitOps tool during a move": {
		DrawSeed: 0x4be1a7c3905d62f8, Start: core.Small, Steps: []core.Step{core.At(5, gitOpsStep, time.Minute, 0), core.At(10, MoveStep, 0, 0)},
	},
	// The move cannot distinguish its own pause from the user's.
	"paused cluster moves and returns": {DrawSeed: 0x91c05e3fa7d2b846, Start: core.Small, Steps: []core.Step{
		core.At(5, pauseStep, 0, 0), core.At(10, MoveStep, 0, 0), core.At(60, MoveStep, 0, 0),
	}},
	// The source resumes although the target has taken over.
	"rollback after the release": {DrawSeed: 0x2d7f84b9e6103ac5, Start: core.Small, Steps: []core.Step{
		killedAfter(9, releaseWrite), core.At(10, MoveStep, 0, 0), core.At(40, rollbackStep, 0, 0),
	}},
	// The first cluster takes the templates or the class with it.
	"clusters with the same templates move one by one": {DrawSeed: 0xe8536a0dc41f97b2, Start: core.Small, Steps: []core.Step{
		core.At(0, neighbourStep, 0, 0), core.At(10, moveOthersStep, 0, 0), core.At(60, MoveStep, 0, 0), core.At(120, moveOthersStep, 0, 0),
	}},
	"clusters of a class move one by one": {DrawSeed: 0x7a19d2c85fb0e463, Start: core.InFleet, Steps: []core.Step{
		killedAfter(9, commitWrite), core.At(10, MoveStep, 0, 0), core.At(40, MoveStep, 0, 0), core.At(70, moveOthersStep, 0, 0),
	}},
	// The source's controllers have not seen the pause, and continue the upgrade.
	"stale Cluster in the source during an upgrade": {DrawSeed: 0xc3f6b05174e8a92d, Start: core.Large, Steps: []core.Step{
		core.At(5, "the user upgrades the control plane", 0, 0), core.At(9, staleClusterStep, 100*time.Second, 0),
		killedAfter(9, releaseWrite), core.At(10, MoveStep, 0, 0),
	}},
	// The target's controllers see the owners without their Machines, and create others. These have new names only after a replacement.
	"stale Machines in the target": {DrawSeed: 0x58ad3e9621c7f0b4, Start: core.Small, Steps: []core.Step{
		core.At(0, "the user deletes a worker Machine", 0, 0), core.At(300, settledStep, 0, 0),
		core.At(309, "the cache of one kind is stale because its watch breaks", time.Minute, 600), core.At(310, MoveStep, 0, 0),
	}},
	// The target's pool sees its Machines without their hosts, and replaces them.
	"stale hosts of a pool in the target": {DrawSeed: 0xa6d4179be2508c3f, Start: core.WithPool, Steps: []core.Step{
		core.At(9, staleHostsStep, time.Minute, 0), core.At(10, MoveStep, 0, 0),
	}},
	// The target takes the old Machines for unavailable while it does not see their objects, and deletes one too many.
	"stale hosts in the target during a rollout": {DrawSeed: 0x3c84e1f7b05a96d2, Start: core.Small, Steps: []core.Step{
		core.At(0, "new instances never join", 2*time.Minute, 0), core.At(1, "the user changes the template of the workers", 0, 1),
		core.At(9, staleHostsStep, time.Minute, 0), core.At(10, MoveStep, 0, 0),
	}},
	// The provider is still at work in the source.
	"provider blocks a move": {
		DrawSeed: 0x0f62c9d4b83a571e, Start: core.Small, Steps: []core.Step{core.At(5, blockStep, time.Minute, 0), core.At(10, MoveStep, 0, 0)},
	},
}
