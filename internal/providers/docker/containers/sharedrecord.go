// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// SharedRecord stores in the management cluster which engine runs its containers, for processes on several machines: each could
// reach another engine, such as the one of its own node, where all containers would look deleted.
type SharedRecord interface {
	// Read returns the zero value if there is no record.
	Read(ctx context.Context) (Engine, error)
	// Create stores the engine and returns it, or the one that another process has stored.
	Create(ctx context.Context, engine Engine) (Engine, error)
	// Replace stores the engine if the record has this ID, and does nothing if another process has changed it.
	Replace(ctx context.Context, id string, engine Engine) error
	// Delete does nothing if there is no record.
	Delete(ctx context.Context) error
	// String names the record in messages.
	String() string
}

// sharedRecordPeriod is how long a matching record counts as verified. A missing record is read again each time, because another
// process may create the first container at any time.
const sharedRecordPeriod = 5 * time.Second

// recordGuard compares the engine with the shared record.
type recordGuard struct {
	record    SharedRecord // nil if there is none
	mu        sync.Mutex
	matchedAt time.Time
	network   string // Engine.Network in the record
}

func (c *Client) usesSharedRecord() bool {
	return c.shared.record != nil && c.engine.ID != "" // Podman has no stable ID
}

// verifySharedRecord returns *EngineMismatchError if the containers are on another engine. Containers that are older than the
// record are recorded now.
func (c *Client) verifySharedRecord(ctx context.Context) error {
	if !c.usesSharedRecord() {
		return nil
	}
	c.shared.mu.Lock()
	defer c.shared.mu.Unlock()
	if time.Since(c.shared.matchedAt) < sharedRecordPeriod {
		return nil
	}
	recorded, err := c.shared.record.Read(ctx)
	if err != nil {
		return fmt.Errorf("read the record of the container engine: %w", err)
	}
	if recorded.ID == "" {
		found, err := c.Network(ctx)
		if err != nil || !found.Exists {
			return err
		}
		if recorded, err = c.shared.record.Create(ctx, c.recordedEngine(found.ID)); err != nil {
			return fmt.Errorf("record the container engine: %w", err)
		}
	}
	return c.compareRecord(ctx, recorded)
}

// claimSharedRecord records this engine before it gets the first container.
func (c *Client) claimSharedRecord(ctx context.Context) error {
	if !c.usesSharedRecord() {
		return nil
	}
	c.shared.mu.Lock()
	defer c.shared.mu.Unlock()
	recorded, err := c.shared.record.Create(ctx, c.recordedEngine(""))
	if err != nil {
		return fmt.Errorf("record the container engine: %w", err)
	}
	return c.compareRecord(ctx, recorded)
}

// compareRecord updates the record if the engine has a new ID, or if the record lacks the network. It requires
// c.shared.mu. An empty record means that this process may not use records.
func (c *Client) compareRecord(ctx context.Context, recorded Engine) error {
	if recorded.ID != "" && (recorded.ID != c.engine.ID || recorded.Network == "") {
		found, err := c.Network(ctx)
		if err != nil {
			return err
		}
		if recorded.ID != c.engine.ID {
			// Another process may have recorded the new ID before this one noticed the upgrade.
			c.engineUnverified.Store(true)
			if err := c.verifyEngine(ctx); err != nil {
				return err
			}
			if engine := c.recordedEngine(found.ID); !isUpgraded(recorded, engine) {
				return &EngineMismatchError{Found: engine, Recorded: recorded, RecordPath: c.shared.record.String()}
			}
		}
		if found.Exists {
			if err := c.replaceSharedRecord(ctx, recorded.ID, found.ID); err != nil {
				return err
			}
			recorded.Network = found.ID
		}
	}
	c.shared.matchedAt, c.shared.network = time.Now(), recorded.Network
	return nil
}

func (c *Client) replaceSharedRecord(ctx context.Context, id, network string) error {
	if err := c.shared.record.Replace(ctx, id, c.recordedEngine(network)); err != nil {
		return fmt.Errorf("update the record of the container engine: %w", err)
	}
	return nil
}

// recordSharedNetwork records a network that was created after the record, or replaced.
func (c *Client) recordSharedNetwork(ctx context.Context, network string) error {
	if !c.usesSharedRecord() {
		return nil
	}
	c.shared.mu.Lock()
	defer c.shared.mu.Unlock()
	if c.shared.network == network {
		return nil
	}
	if err := c.replaceSharedRecord(ctx, c.engine.ID, network); err != nil {
		return err
	}
	c.shared.network = network
	return nil
}

// recordedEngine adds the node to the engine's address, because the same address is another engine on each node.
func (c *Client) recordedEngine(network string) Engine {
	engine := c.engine
	engine.Network = network
	if c.node.Name != "" {
		engine.Host += " of node " + c.node.Name
	}
	return engine
}

// releaseSharedRecord deletes the record after the last object was deleted; the next one may be created on any engine.
func (c *Client) releaseSharedRecord(ctx context.Context) error {
	if !c.usesSharedRecord() {
		return nil
	}
	c.shared.mu.Lock()
	defer c.shared.mu.Unlock()
	c.shared.matchedAt, c.shared.network = time.Time{}, ""
	if err := c.shared.record.Delete(ctx); err != nil {
		return fmt.Errorf("delete the record of the container engine: %w", err)
	}
	return nil
}
