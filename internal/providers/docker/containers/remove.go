// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// remove deletes a container and its anonymous volumes and waits until it is gone.
func (c *Client) remove(ctx context.Context, id string) error {
	return c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error {
		err := c.forceRemove(ctx, id)
		if foreign.KillTimedOut(err) {
			return c.thawAndRemove(ctx, id, err)
		}
		return err
	})
}

// removalTimeout limits the wait for a removal that is already in progress.
const removalTimeout = 15 * time.Second

func (c *Client) forceRemove(ctx context.Context, id string) error {
	_, err := c.api.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if err == nil || isNotFound(err) {
		return nil
	}
	if !isConflict(err) {
		return err
	}
	// A removal is already in progress, started by a user or before a crash of ours.
	bounded, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	wait := c.api.ContainerWait(bounded, id, client.ContainerWaitOptions{Condition: container.WaitConditionRemoved})
	select {
	case result := <-wait.Result:
		if result.Error != nil && result.Error.Message != "" { // the engine also ends the wait if the removal fails
			return errors.New(result.Error.Message)
		}
		return nil
	case failure := <-wait.Error:
		if isNotFound(failure) {
			return nil
		}
		return errors.Join(err, failure)
	}
}

func (c *Client) removeVolume(ctx context.Context, name string) error {
	if _, err := c.api.VolumeRemove(ctx, name, client.VolumeRemoveOptions{}); err != nil && !isNotFound(err) {
		return fmt.Errorf("remove volume %s: %w", name, err)
	}
	return nil
}
