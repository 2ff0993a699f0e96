// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"time"
)

// afterFailedUpgrade returns the steps in which the only API server exits behind the point of no return, and then further ones.
func afterFailedUpgrade(steps ...Step) []Step {
	return append([]Step{
		at(0, onlyStep, 0, inBoth), at(0, snapshotPolicyStep, 0, 0), at(20, removedFlagStep, 0, inControlPlane), at(20, minorStep, 0, inBoth),
	}, steps...)
}

// away leaves the controllers alone for longer than the cureTimeout.
var away = at(150, awayStep, 15*time.Minute, 0)

// mixedScenarios are meetings of operations. Each comment describes the failure that it guards against.
var mixedScenarios = map[string]scenario{
	// The advice is to undo the upgrade, which is refused.
	"the API server exits behind the point of no return": {drawSeed: 0x51c7e2a90b3d64f8, start: small, steps: afterFailedUpgrade()},
	// The correction waits for a second snapshot, or its restart of etcd counts as a lost quorum.
	"a flag is corrected without an API": {drawSeed: 0x9e04b6d1f7a2538c, start: small, steps: afterFailedUpgrade(
		at(140, slowRestartStep, 0, 0), at(150, correctStep, 0, inControlPlane), away,
	)},
	// The data goes to programs that do not start.
	"the snapshot from before the upgrade is restored": {drawSeed: 0x3b8f0d5c61e49a27, start: small, steps: afterFailedUpgrade(
		at(150, lastSnapshotStep, 0, 0), away,
	)},
	// The restore waits for the API, and the correction for the restore.
	"a flag is corrected during a recovery": {drawSeed: 0xc2d97f13a8056be4, start: small, steps: afterFailedUpgrade(
		at(120, recoverNowStep, 0, 0), at(180, correctStep, 0, inControlPlane), away,
	)},
	// The broken Machine waits for a successor, which cannot join.
	"a broken control plane is to be replaced": {drawSeed: 0x76a1c84e2f9d03b5, start: small, steps: afterFailedUpgrade(
		at(120, restartStep, 0, 0), at(120, replaceStep, 0, inBoth), at(150, correctStep, 0, inControlPlane), away,
	)},
	// The deletion waits for the API, and no advice leads to the data.
	"the only control plane is deleted without an API": {drawSeed: 0xe83b5a0794c1d62f, start: small, steps: afterFailedUpgrade(
		at(150, "the user deletes a control plane Machine", 0, 0),
	)},
	// The correction waits for the quorum that only it can bring back, or for a snapshot.
	"a second member is lost beside a broken one": {drawSeed: 0x0f6d29b8e5437ca1, start: large, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(0, snapshotPolicyStep, 0, 0), at(20, brokenFlagStep, 0, inControlPlane), at(20, minorStep, 0, inBoth),
		at(100, destroyOneStep, 0, 0), at(150, correctStep, 0, inControlPlane), away,
	}},
	// The advice is to try again, which has no effect while the spec is refused.
	"a correction needs new Machines": {drawSeed: 0x5d27c6a3180fe94b, start: large, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, rollbackFailsStep, 0, 1), at(20, minorStep, 0, inBoth), at(120, commandStep, 0, inControlPlane),
	}},
	// A refused flag counts as prepared, and the only API server stops.
	"the new programs refuse a flag": {drawSeed: 0xa4590e7c3db1f286, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(20, refusedFlagStep, 0, inControlPlane), at(20, minorStep, 0, inBoth),
	}},
}
