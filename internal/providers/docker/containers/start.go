// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// startCreated starts a container that has never run. It recreates the container if its address was taken or its
// network removed in the meantime, or, without privileges, if the host refuses privileged containers. The client
// remembers such a refusal, so it costs one attempt per process.
func (c *Client) startCreated(ctx context.Context, id string, endpoint netip.Addr, recreate func() (string, error)) error {
	err := c.startAtOwnAddress(ctx, id, endpoint)
	if err == nil {
		return nil
	}
	recreatingHelps := foreign.CapabilitiesDenied(err) || errors.Is(err, errAddressTaken) || foreign.ContainerAddressInUse(err) || isNotFound(err)
	if !recreatingHelps {
		return err
	}
	// If the container exists, its network was not found.
	created, inspectErr := c.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if inspectErr != nil {
		return errors.Join(err, inspectErr)
	}
	if foreign.CapabilitiesDenied(err) {
		if created.Container.HostConfig == nil || !created.Container.HostConfig.Privileged {
			return err // unprivileged too: the host allows neither
		}
		if c.unprivileged.CompareAndSwap(false, true) {
			c.log.Info("The host forbids privileged containers; nodes run with added capabilities instead", "cause", firstLine(err.Error()))
		}
	}
	if removal := c.forceRemove(ctx, id); removal != nil {
		return errors.Join(err, removal)
	}
	if id, err = recreate(); err != nil {
		return err
	}
	return c.startAtOwnAddress(ctx, id, endpoint)
}

var errAddressTaken = errors.New("the free addresses have changed since its creation; the next attempt chooses again")

// startAtOwnAddress lets only a load balancer at its cluster's endpoint keep a disputed address, because an endpoint cannot change.
func (c *Client) startAtOwnAddress(ctx context.Context, id string, endpoint netip.Addr) error {
	inspected, err := c.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	if created := c.toContainer(inspected.Container); created.Address != endpoint {
		if moves, err := c.mustMove(ctx, created); err != nil || moves {
			return cmp.Or(err, errAddressTaken)
		}
	}
	return c.start(ctx, id)
}

// startNewMachine starts a machine's container for the first time.
func (c *Client) startNewMachine(ctx context.Context, id string, spec MachineSpec, image Image) error {
	if err := c.writeNodeProxy(ctx, id, spec); err != nil {
		return err
	}
	return c.startCreated(ctx, id, netip.Addr{}, func() (string, error) {
		id, err := c.createMachineContainer(ctx, spec, image)
		if err != nil {
			return "", err
		}
		return id, c.writeNodeProxy(ctx, id, spec)
	})
}

func (c *Client) start(ctx context.Context, id string) error {
	_, err := c.api.ContainerStart(ctx, id, client.ContainerStartOptions{})
	return err
}

// startStopped starts a container that has run before; it leaves a paused one alone.
func (c *Client) startStopped(ctx context.Context, found Container, name string) error {
	if !found.Exists {
		return &NotRunningError{Name: name}
	}
	if found.State == StatePaused {
		return nil
	}
	if err := c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error { return c.start(ctx, found.ID) }); err != nil {
		return fmt.Errorf("start container %s: %w", found.Name, withHint(err))
	}
	return nil
}
