// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"time"
)

// updateScenarios are mostly troubles of the users of other updaters. Each comment describes the failure that it guards against.
var updateScenarios = map[string]scenario{
	// kube-proxy is forgotten, a control plane is not drained, a Node stays cordoned, or the cordon of a user is lifted.
	"a minor version in place": {drawSeed: 0xac0e364d475e0f07, start: large, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, cordonStep, 0, 0), at(10, minorStep, 0, inBoth),
	}},
	// The run reports success, and a node keeps the old version.
	"an updater that changes nothing": {drawSeed: 0xd41da604e3542f59, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, noChangeStep, 0, 1), at(10, patchStep, 0, inBoth),
	}},
	// The updater stops with its cluster, and then waits for an event that has passed.
	"updates with dying processes": {drawSeed: 0x94608994fa52a134, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, killUpdatesStep, 2*time.Minute, 0), at(5, loseStatusesStep, 0, whenVerifying),
		at(10, minorStep, 0, inBoth),
	}},
	// A node that fell back is updated again, the others follow it, or a corrected spec does not restart the rollout.
	"a wrong flag is corrected": {drawSeed: 0x6630da233d360106, start: large, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(10, wrongFlagStep, time.Minute, inBoth),
	}},
	// The unhealthy cluster blocks the update that would cure it.
	"a corrected flag cures broken machines": {drawSeed: 0x75941c8f29e32002, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(10, fatalFlagStep, 4*time.Minute, inBoth),
	}},
	// A cancellation has no effect, or leaves the new version for machines that join.
	"an upgrade is canceled": {drawSeed: 0x3f30c2c70bde13e7, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, diskFullStep, 30*time.Second, 0), at(10, minorStep, 0, inBoth), at(20, undoStep, 0, inBoth),
	}},
	// The wait has no deadline, or the update begins without the drain.
	"a budget blocks the drain of an update": {drawSeed: 0xe9498bdc44130d87, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, "the disruption budget allows no eviction", 32*time.Minute, 0), at(10, minorStep, 0, inBoth),
	}},
	// A kubelet that hangs stops the rollout, although the Machine may be replaced.
	"a broken machine is replaced": {drawSeed: 0xb7da0c8df046b6a9, start: large, steps: []Step{
		at(0, ifPossibleStep, 0, inBoth), at(5, rollbackFailsStep, 0, 0), at(10, flagStep, 0, inControlPlane),
	}},
	// The old etcd gets data that the new one has converted.
	"the last control plane fails": {drawSeed: 0x37610b827334845f, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, kubeletFailsStep, 0, 0), at(10, minorStep, 0, inControlPlane), at(60, undoStep, 0, inBoth),
	}},
	// A health check replaces the Machine, or the next update begins beside it.
	"a late rollback": {drawSeed: 0xa476b8e784d3f96a, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(1, unavailableStep, 0, 0), at(5, kubeletHangsStep, 0, 0), at(10, fileStep, 0, inWorkers),
	}},
	// The permission to restart is from before the loss of another member.
	"a member stops before a delayed restart": {drawSeed: 0x0ba50fcbf4556f83, start: large, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, killAtStep, 0, whenUpdating), at(5, pauseAtStep, 135*time.Second, whenUpdating),
		at(5, peerOffStep, 150*time.Second, whenUpdating), at(10, flagStep, 0, inControlPlane),
	}},
	// A missing worker does not count against the budget.
	"an update while a worker is missing": {drawSeed: 0x0bde1d9e48a0c874, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(1, "the cloud quota is exhausted", 5*time.Minute, 0), at(2, "the user scales the workers", 0, 2),
		at(240, flagStep, 0, inWorkers),
	}},
	// A cluster without a spare host expires after a year, or a rollback leaves the expiry of the new certificates on the Machine.
	"certificates are renewed in place": {drawSeed: 0x5d1c8e27b94fa063, start: large, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, kubeletFailsStep, 0, 1), at(10, expiryStep, 0, 0),
	}},
	// The Secret with the files of the user stays until the Machine is deleted.
	"a change is undone as it is stored": {drawSeed: 0x8b42f6d10c7e59a3, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(5, undoAtSecretStep, 0, 0), at(10, fileStep, 0, inControlPlane),
		at(100, undoAtSecretStep, 0, 0), at(105, fileStep, 0, inWorkers),
	}},
	// The budget is from before a long preparation.
	"a worker is lost during a preparation": {drawSeed: 0x27e9a5c3f8016db4, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(1, "the cloud quota is exhausted", 8*time.Minute, 0), at(5, silentStep, 5*time.Minute, 0),
		at(5, peerOffStep, 7*time.Minute, whenPreparing), at(10, flagStep, 0, inWorkers),
	}},
	// The extension restarts a member with a permission from before the loss of another one. Or the update and the repair wait for each other.
	"a member stops while the extension hangs": {drawSeed: 0xc6f3019e5ad872b1, start: large, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(1, updaterStep, 0, 0), at(5, updaterHangsAtStep, 3*time.Minute, whenUpdating),
		at(5, peerOffStep, 5*time.Minute, whenUpdating), at(10, commandStep, 0, inControlPlane),
	}},
	// The corrected spec waits for the deadline of the step.
	"a change that an extension fails at is corrected": {drawSeed: 0x4a90d7e6b3251cf8, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(1, updaterStep, 0, 0), at(10, commandStep, 0, inWorkers), at(10, wrongFlagStep, time.Minute, inWorkers),
		at(600, commandStep, 0, inControlPlane), at(600, wrongFlagStep, time.Minute, inControlPlane),
	}},
	// An outage of the extension counts as a failure, and costs the machine.
	"the spec changes while the extension hangs": {drawSeed: 0x93d57b0a6e4c21f5, start: small, steps: []Step{
		at(0, ifPossibleStep, 0, inBoth), at(1, updaterStep, 0, 0), at(5, updaterHangsAtStep, 4*time.Minute, whenUpdating),
		at(10, commandStep, 0, inWorkers), at(45, commandStep, 0, inWorkers),
	}},
	// The strategy is ignored.
	"a change that needs new Machines": {drawSeed: 0x956ad54782ecf399, start: small, steps: []Step{
		at(0, onlyStep, 0, inBoth), at(10, commandStep, 0, inBoth),
	}},
	// A failed call counts as a refusal or as a success.
	"an unreliable extension updates": {drawSeed: 0xe5a86eb4415349f7, start: small, steps: []Step{
		at(0, ifPossibleStep, 0, inBoth), at(1, updaterStep, 0, 0), at(5, updaterGarbageStep, 10*time.Second, 3), at(10, commandStep, 0, inBoth),
		at(20, updaterHangsStep, 30*time.Second, 0),
	}},
}
