// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Updater is the part of updates in place that a restore meets on a machine.
type Updater interface {
	// Stops reports whether an update keeps the components of an instance down.
	Stops(*core.Instance) bool
	// RunsOnlyEtcd reports whether a failed update has left etcd running without its API server.
	RunsOnlyEtcd(*core.Instance) bool
	// Abort ends an update without a rollback, and Revert puts its saved files back.
	Abort(*core.Instance)
	Revert(*core.Instance)
	// DataVersion returns the lowest minor version that can read the data of etcd.
	DataVersion() int
	// OnRestored is called when an instance gets data of that version.
	OnRestored(i *core.Instance, minor int)
}

// noUpdater is for runs without updates in place.
type noUpdater struct{}

func (noUpdater) Stops(*core.Instance) bool        { return false }
func (noUpdater) RunsOnlyEtcd(*core.Instance) bool { return false }
func (noUpdater) Abort(*core.Instance)             {}
func (noUpdater) Revert(*core.Instance)            {}
func (noUpdater) DataVersion() int                 { return 0 }
func (noUpdater) OnRestored(*core.Instance, int)   {}
