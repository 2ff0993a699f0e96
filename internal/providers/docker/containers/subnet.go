// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// maxProbes covers the 31 subnets in Docker's default pools.
const maxProbes = 32

// findFreeSubnet creates and deletes networks to learn a free subnet: only the engine knows its address pools and its host's routes.
// It prefers the subnet that contains an address, which may be zero.
func (c *Client) findFreeSubnet(ctx context.Context, around netip.Addr) (netip.Prefix, error) {
	if err := c.removeProbeNetworks(ctx); err != nil {
		return netip.Prefix{}, err
	}
	searches := around.Is4() && !c.hasNetworkWith(ctx, around)
	found, err := c.probeSubnet(ctx, c.probeNetworkName())
	// The probes stay until the end, so that the engine offers another subnet each time.
	for i := 1; err == nil && searches && !found.Contains(around) && i < maxProbes; i++ {
		var next netip.Prefix
		if next, err = c.probeSubnet(ctx, c.probeNetworkName()+"-"+strconv.Itoa(i)); errors.As(err, new(*SubnetError)) {
			err = nil
			break
		} else if next.Contains(around) {
			found = next
		}
	}
	return found, cmp.Or(err, c.removeProbeNetworks(ctx))
}

// hasNetworkWith saves a search that would take all free subnets for a moment, and fail.
func (c *Client) hasNetworkWith(ctx context.Context, address netip.Addr) bool {
	all, _ := c.api.NetworkList(ctx, client.NetworkListOptions{})
	return slices.ContainsFunc(all.Items, func(item network.Summary) bool {
		return slices.ContainsFunc(item.IPAM.Config, func(config network.IPAMConfig) bool { return config.Subnet.Contains(address) })
	})
}

func (c *Client) probeSubnet(ctx context.Context, name string) (netip.Prefix, error) {
	created, err := c.api.NetworkCreate(ctx, name, client.NetworkCreateOptions{
		Driver: "bridge", Labels: map[string]string{LabelManagementCluster: c.managementID, labelProbe: "true"},
	})
	if foreign.SubnetUnavailable(err) {
		return netip.Prefix{}, &SubnetError{Network: c.NetworkName(), Cause: err}
	} else if err != nil {
		return netip.Prefix{}, fmt.Errorf("create network %s: %w", name, withHint(err))
	}
	inspected, err := c.api.NetworkInspect(ctx, created.ID, client.NetworkInspectOptions{})
	if err != nil {
		return netip.Prefix{}, fmt.Errorf("find a free subnet: %w", err)
	}
	for _, config := range inspected.Network.IPAM.Config {
		if config.Subnet.Addr().Is4() {
			return config.Subnet, nil
		}
	}
	return netip.Prefix{}, &SubnetError{Network: c.NetworkName(), Cause: errors.New("it offers no IPv4 subnet")}
}

func (c *Client) probeNetworkName() string { return c.NetworkName() + "-probe" }

// removeProbeNetworks also deletes the ones that a crash has left.
func (c *Client) removeProbeNetworks(ctx context.Context) error {
	left, err := c.api.NetworkList(ctx, client.NetworkListOptions{Filters: c.ownLabel()})
	if err != nil {
		return fmt.Errorf("read network %s: %w", c.probeNetworkName(), err)
	}
	for _, probe := range left.Items {
		if probe.Labels[labelProbe] != "true" {
			continue
		}
		if err := c.removeNetwork(ctx, probe.ID); err != nil {
			return fmt.Errorf("remove network %s: %w", probe.Name, err)
		}
	}
	return nil
}
