// SPDX-License-Identifier: Apache-2.0

package updates

import (
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/restores"
)

// This file joins the two models of a machine: that of updates, and that of restores.

// Join makes updates and restores work on the same machines.
func (u *Run) Join(r *restores.Run) {
	u.restores, r.Updater = r, u
	u.Sim.Hooks.OnKubeletStart = append(u.Sim.Hooks.OnKubeletStart, func(i *core.Instance) {
		if c := u.Sim.Workload; c.Node(i) != nil && !core.Mentions(core.StatusOf(c.Node(i)), i.Version) { // a restore has brought an earlier Node back
			c.ForgetVersion(i)
		}
	})
}

// DataVersion implements restores.Updater.
func (u *Run) DataVersion() int { return u.dataMinor }

// OnRestored implements restores.Updater.
func (u *Run) OnRestored(i *core.Instance, minor int) {
	u.dataMinor = minor
	u.checkDataVersion(i)
}

func (n *Node) host() restores.Host {
	if r := n.updates.restores; r != nil {
		return *r.Host(n.ProviderID)
	}
	return restores.Host{}
}

// Stops reports whether an update keeps the components of an instance down.
func (u *Run) Stops(i *core.Instance) bool {
	return u.nodes[i] != nil && u.nodes[i].Stopped
}

// RunsOnlyEtcd reports whether a failed update has left etcd running without its API server.
func (u *Run) RunsOnlyEtcd(i *core.Instance) bool {
	return u.Stops(i) && !u.nodes[i].Busy() && u.nodes[i].Settings.Flag == "removed"
}

// Abort ends the unit without a rollback, as a fence does.
func (u *Run) Abort(i *core.Instance) {
	if u.Stops(i) && u.nodes[i].Busy() {
		u.nodes[i].aborts++
		u.nodes[i].progress = inplace.Progress{State: inplace.NodeFailed, Problem: "a restore has ended the update"}
	}
}

// Revert puts the saved files back while the machine is fenced.
func (u *Run) Revert(i *core.Instance) {
	n := u.nodes[i]
	if n == nil || !n.Stopped && n.progress.State != inplace.NodeSucceeded {
		return
	}
	u.Sim.Logf("%s: returns to %s", n.Name, n.previous)
	n.Settings, n.Version, u.expiries[n.Name] = n.previous, n.previous.Version, n.previousExpiry
	n.Stopped, n.progress.State = false, inplace.NodeRolledBack
}
