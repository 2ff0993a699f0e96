// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"slices"

	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// CannotJoin reports whether a MachineDeployment needs a Machine that can join only after an upgrade which waits for a maintenance window.
func (w ExistingWorkers) CannotJoin() bool {
	return w.Deployment != nil && machines.AwaitsUpgrade.Holds(w.Deployment.Status.Conditions)
}

// AdvanceIncomplete gives such groups the final version of the control plane before their turn, which may be days away. Between windows
// only their new Machines get it. Pools keep their turn, because the providers of most would replace all hosts at once.
func (u *Upgrade) AdvanceIncomplete(existing Existing) {
	if !u.Route.ControlPlaneStable || len(u.Route.ControlPlaneUpgrades) > 0 {
		return
	}
	u.Pending = slices.DeleteFunc(u.Pending, func(group Group) bool {
		if !existing.Workers[group].CannotJoin() || slices.ContainsFunc(u.pins, func(pin Pin) bool { return pin.Group == group }) {
			return false
		}
		u.Versions.Workers[group] = versions.Full(u.Route.ControlPlane)
		return true
	})
}
