// SPDX-License-Identifier: Apache-2.0

package mixed

import (
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/updates"
)

// afterFailedUpgrade returns the steps in which the only API server exits behind the point of no return, and then further ones.
func afterFailedUpgrade(steps ...core.Step) []core.Step {
	return append([]core.Step{
		core.At(0, updates.OnlyStep, 0, updates.InBoth), core.At(0, snapshotPolicyStep, 0, 0), core.At(20, removedFlagStep, 0, updates.InControlPlane),
		core.At(20, updates.MinorStep, 0, updates.InBoth),
	}, steps...)
}

// away leaves the controllers alone for longer than the cureTimeout.
var away = core.At(150, awayStep, 15*time.Minute, 0)

// scenarios are meetings of operations. Each comment describes the failure that it guards against.
var scenarios = map[string]core.Scenario{
	// The advice is to undo the upgrade, which is refused.
	"the API server exits behind the point of no return": {DrawSeed: 0x51c7e2a90b3d64f8, Start: core.Small, Steps: afterFailedUpgrade()},
	// The correction waits for a second snapshot, or its restart of etcd counts as a lost quorum.
	"a flag is corrected without an API": {DrawSeed: 0x9e04b6d1f7a2538c, Start: core.Small, Steps: afterFailedUpgrade(
		core.At(140, updates.SlowRestartStep, 0, 0), core.At(150, correctStep, 0, updates.InControlPlane), away,
	)},
	// The data goes to programs that do not start.
	"the snapshot from before the upgrade is restored": {DrawSeed: 0x3b8f0d5c61e49a27, Start: core.Small, Steps: afterFailedUpgrade(
		core.At(150, lastSnapshotStep, 0, 0), away,
	)},
	// The restore waits for the API, and the correction for the restore.
	"a flag is corrected during a recovery": {DrawSeed: 0xc2d97f13a8056be4, Start: core.Small, Steps: afterFailedUpgrade(
		core.At(120, recoverNowStep, 0, 0), core.At(180, correctStep, 0, updates.InControlPlane), away,
	)},
	// The broken Machine waits for a successor, which cannot join.
	"a broken control plane is to be replaced": {DrawSeed: 0x76a1c84e2f9d03b5, Start: core.Small, Steps: afterFailedUpgrade(
		core.At(120, restartStep, 0, 0), core.At(120, updates.ReplaceStep, 0, updates.InBoth), core.At(150, correctStep, 0, updates.InControlPlane), away,
	)},
	// The deletion waits for the API, and no advice leads to the data.
	"the only control plane is deleted without an API": {DrawSeed: 0xe83b5a0794c1d62f, Start: core.Small, Steps: afterFailedUpgrade(
		core.At(150, "the user deletes a control plane Machine", 0, 0),
	)},
	// The correction waits for the quorum that only it can bring back, or for a snapshot.
	"a second member is lost beside a broken one": {DrawSeed: 0x0f6d29b8e5437ca1, Start: core.Large, Steps: []core.Step{
		core.At(0, updates.OnlyStep, 0, updates.InBoth), core.At(0, snapshotPolicyStep, 0, 0), core.At(20, brokenFlagStep, 0, updates.InControlPlane),
		core.At(20, updates.MinorStep, 0, updates.InBoth),
		core.At(100, destroyOneStep, 0, 0), core.At(150, correctStep, 0, updates.InControlPlane), away,
	}},
	// The advice is to try again, which has no effect while the spec is refused.
	"a correction needs new Machines": {DrawSeed: 0x5d27c6a3180fe94b, Start: core.Large, Steps: []core.Step{
		core.At(0, updates.OnlyStep, 0, updates.InBoth), core.At(5, updates.RollbackFailsStep, 0, 1), core.At(20, updates.MinorStep, 0, updates.InBoth),
		core.At(120, updates.CommandStep, 0, updates.InControlPlane),
	}},
	// A refused flag counts as prepared, and the only API server stops.
	"the new programs refuse a flag": {DrawSeed: 0xa4590e7c3db1f286, Start: core.Small, Steps: []core.Step{
		core.At(0, updates.OnlyStep, 0, updates.InBoth), core.At(20, refusedFlagStep, 0, updates.InControlPlane), core.At(20, updates.MinorStep, 0, updates.InBoth),
	}},
}
