// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// VolumeWatcher is the part of Workloads that follows local PersistentVolumes. Forecasts lack it, and use the records of Machines.
type VolumeWatcher interface {
	// LocalVolumes returns the volumes with data on a host, from a cache. The first call on a connection starts the watch. Subscribe
	// reports the first list as a change of the connection, and later changes as changes of the Node.
	LocalVolumes(cluster Key, host string) (list []volumes.Volume, known bool)
}
