// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// nodeReadInterval is the interval for reading the progress of a boot or bootstrap. A wait reports its end.
const nodeReadInterval = time.Second

// nodeCache caches the state inside booting machines. Each read runs a command in the node, and reading all machines
// on each reconcile would use much of a small host.
type nodeCache struct {
	mu      sync.Mutex
	entries map[engine.Key]nodeState
}

type nodeState struct {
	// containerID and started identify the run of the container.
	containerID string
	started     time.Time
	// boot is the boot progress; once ready, it stays so during the run.
	boot containers.BootState
	// bootstrap is read after the boot.
	bootstrap cloudconfig.State
	// awaitsData is true if the last reconcile found neither a bootstrap nor its data.
	awaitsData bool
	// readAt is the time of the last read.
	readAt time.Time
}

// get returns the cached state of this run of the container, or an empty one.
func (c *nodeCache) get(key engine.Key, container containers.Machine) nodeState {
	c.mu.Lock()
	defer c.mu.Unlock()
	if state, ok := c.entries[key]; ok && state.containerID == container.ID && state.started.Equal(container.Started) {
		return state
	}
	return nodeState{containerID: container.ID, started: container.Started}
}

func (c *nodeCache) set(key engine.Key, state nodeState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = map[engine.Key]nodeState{}
	}
	c.entries[key] = state
}

// delete removes a machine that no longer needs cached state.
func (c *nodeCache) delete(key engine.Key) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.entries, key)
}
