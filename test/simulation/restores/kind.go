// SPDX-License-Identifier: Apache-2.0

// Package restores has the simulation runs with the controller etcdrestore, the data on the machines, a store of snapshots, and a user
// who requests restores. In them etcd loses its quorum permanently, or needs defragmentation.
package restores

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "restores", SeedsInCI: 20, Scenarios: scenarios, DrawRandom: drawSteps, Play: play,
	Regressions: []uint64{
		27, // the user scales the workers down during the restore, and their MachineDeployment must act first
	},
}

func init() {
	core.AddSteps(restoreSteps)
	core.MarkOrdinary(snapshotStep, PolicyStep, FragmentStep)
}

// The invariants that these runs add.
const (
	invariantOneWritableEtcd  = "one writable etcd cluster"
	invariantFenced           = "no restore without a fence"
	invariantJustifiedRestore = "no restore begins in vain"
	invariantWorkersKept      = "a restore replaces no healthy worker"
	invariantDefragmentation  = "defragmentation waits for its turn"
)
