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

// StrandedVolumes is the part of Workloads that finds volumes which no Pod can use.
type StrandedVolumes interface {
	// StrandedVolumes returns the volumes of claims by their host, if that has no ready Node. It uses the watch of a VolumeWatcher.
	StrandedVolumes(cluster Key) (byHost map[string][]volumes.Volume, known bool)
}
