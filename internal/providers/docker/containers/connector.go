// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"sync"
	"time"
)

// reconnectDelay is the pause after a failed connection attempt.
const reconnectDelay = 3 * time.Second

// Connector connects to the engine on first use and reconnects after failures, because a management cluster outlives
// its container engine. It is safe for concurrent use.
type Connector struct {
	options Options

	mu       sync.Mutex
	client   *Client
	err      error
	failedAt time.Time
}

// NewConnector returns a Connector. It does not connect yet.
func NewConnector(options Options) *Connector { return &Connector{options: options} }

// ManagementID is Options.ManagementID.
func (c *Connector) ManagementID() string { return c.options.ManagementID }

// Client returns the connected client. It returns *EngineUnavailableError if no engine answers, and
// *EngineMismatchError if another engine than the recorded one answers.
func (c *Connector) Client(ctx context.Context) (*Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client != nil && !c.client.engineReplaced.Load() {
		return c.client, nil
	}
	if c.client != nil {
		_ = c.client.Close()
		c.client = nil
	}
	if c.err != nil && time.Since(c.failedAt) < reconnectDelay {
		return nil, c.err
	}
	c.client, c.err = c.connect(ctx)
	if c.err != nil {
		c.failedAt = time.Now()
		return nil, c.err
	}
	return c.client, nil
}

// connect calls New and updates the record of the engine.
func (c *Connector) connect(ctx context.Context) (*Client, error) {
	client, err := New(ctx, c.options)
	if err != nil {
		return nil, err
	}
	if err := client.syncRecord(ctx); err != nil {
		_ = client.Close()
		return nil, err
	}
	return client, nil
}

// Events streams container events from the first successful connection until ctx ends; see Client.Events.
func (c *Connector) Events(ctx context.Context) <-chan Event {
	events := make(chan Event)
	go func() {
		defer close(events)
		for {
			client, err := c.Client(ctx)
			if err == nil {
				for event := range client.Events(ctx) {
					select {
					case events <- event:
					case <-ctx.Done():
						return
					}
				}
			}
			select {
			case <-time.After(reconnectDelay):
			case <-ctx.Done():
				return
			}
		}
	}()
	return events
}

// Close closes the connection, if any.
func (c *Connector) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client == nil {
		return nil
	}
	return c.client.Close()
}
