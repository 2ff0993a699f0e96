// SPDX-License-Identifier: Apache-2.0

// Package rebuilds adds damaged etcd members, and the controller machineheal, to the simulation runs with reboots.
package rebuilds

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Kind describes these runs for the driver.
var Kind = &core.Kind{
	Name: "rebuilds", SeedsInCI: 1, Scenarios: scenarios, DrawRandom: drawSteps, Play: play,
	Regressions: []uint64{
		7,  // a rebuild took the place of the only learner, for which a kubeadm join was waiting
		8,  // a change in the conditions of a healthy member triggered no plan
		10, // after a power cut, a rebuild took its own removal of the member for that of a user
	},
}

func init() {
	core.AddSteps(rebuildSteps)
	core.MarkOrdinary(forceStep)
}

// The invariants that these runs add.
const (
	invariantRemovedFirst = "a member is removed before its data"
	invariantMachineKept  = "a rebuild keeps its Machine"
	invariantUnattended   = "an interrupted rebuild continues"
)
