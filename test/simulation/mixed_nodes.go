// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"github.com/slipway-project/slipway/internal/model/inplace"
)

// This file joins the two models of a machine: that of updates, and that of restores. Its methods also work in runs with only one.

func (n *updatedNode) host() etcdHost {
	if r := n.updates.sim.recovery; r != nil {
		return *r.host(n.providerID)
	}
	return etcdHost{}
}

// stops reports whether an update keeps the components of an instance down.
func (u *updates) stops(i *instance) bool {
	return u != nil && u.nodes[i] != nil && u.nodes[i].stopped
}

// runsOnlyEtcd reports whether a failed update has left etcd running without its API server.
func (u *updates) runsOnlyEtcd(i *instance) bool {
	return u.stops(i) && !u.nodes[i].busy() && u.nodes[i].settings.flag == "removed"
}

// abort ends the unit without a rollback, as a fence does.
func (u *updates) abort(i *instance) {
	if u.stops(i) && u.nodes[i].busy() {
		u.nodes[i].aborts++
		u.nodes[i].progress = inplace.Progress{State: inplace.NodeFailed, Problem: "a restore has ended the update"}
	}
}

// revert puts the saved files back while the machine is fenced.
func (u *updates) revert(i *instance) {
	n := u.nodes[i]
	if n == nil || !n.stopped && n.progress.State != inplace.NodeSucceeded {
		return
	}
	u.sim.logf("%s: returns to %+v", n.name, n.previous)
	n.settings, n.version, u.expiries[n.name] = n.previous, n.previous.version, n.previousExpiry
	n.stopped, n.progress.State = false, inplace.NodeRolledBack
}
