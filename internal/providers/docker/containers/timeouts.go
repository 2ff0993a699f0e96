// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"time"
)

// timeouts limit calls to the engine. Without them, an engine that accepts connections and never answers would block
// callers forever.
type timeouts struct {
	// read limits one inspection: a container, a list, a short command in a node.
	read time.Duration
	// write limits the creation, start or removal of one container. Image pulls have their own timeouts.
	write time.Duration
	// wait limits commands that themselves wait for about a minute.
	wait time.Duration
	// load limits copying one image into a node.
	load time.Duration
}

var defaultTimeouts = timeouts{read: 10 * time.Second, write: 2 * time.Minute, wait: 90 * time.Second, load: 10 * time.Minute}

// TimeoutError reports that the engine accepted a request and did not answer in time.
type TimeoutError struct {
	// Target is the engine with its address, or a machine.
	Target  string
	Timeout time.Duration
	Cause   error
}

func (e *TimeoutError) Error() string {
	return fmt.Sprintf("%s did not answer within %s: look at the container engine's log (journalctl -u docker) and restart it if it hangs (systemctl restart docker)", e.Target, e.Timeout)
}

func (e *TimeoutError) Unwrap() error { return e.Cause }

// callEngine runs one or more engine calls within a timeout, after checking that this is still the same engine and
// the same owner. It returns *TimeoutError if this timeout expired (not the caller's context), *EngineMismatchError
// or *OwnerConflictError.
func (c *Client) callEngine(ctx context.Context, limit time.Duration, do func(context.Context) error) error {
	return withTimeout(ctx, limit, "the container engine at "+c.engine.Host, func(ctx context.Context) error {
		if err := c.own().verifyEngine(ctx); err != nil {
			return err
		}
		if err := c.own().verifyOwner(ctx); err != nil {
			return err
		}
		if err := c.own().verifySharedRecord(ctx); err != nil {
			return err
		}
		c.connectOwnNode(ctx)
		return do(ctx)
	})
}

// execWithTimeout runs a command in a machine. On a timeout, the node may hang rather than the engine.
func (c *Client) execWithTimeout(ctx context.Context, limit time.Duration, machine Key, argv []string) (result ExecResult, err error) {
	err = withTimeout(ctx, limit, "machine "+machine.String(), func(ctx context.Context) error {
		result, err = c.Exec(ctx, machine, argv, nil)
		return err
	})
	return result, err
}

func withTimeout(ctx context.Context, limit time.Duration, target string, do func(context.Context) error) error {
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := do(bounded)
	if err != nil && ctx.Err() == nil && bounded.Err() != nil {
		return &TimeoutError{Target: target, Timeout: limit, Cause: err}
	}
	return err
}
