// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/reachability"
)

// Network describes the management cluster's network.
type Network struct {
	Exists   bool
	ID       string
	Name     string
	Subnet   netip.Prefix
	Gateway  netip.Addr // the host's address on the network
	Isolated bool
	// TakenBy describes the network that has our network's name but is not ours; else empty.
	TakenBy string

	addressUsers map[netip.Addr]string // container by address
}

// Network reads the management cluster's network.
func (c *Client) Network(ctx context.Context) (Network, error) {
	all, err := c.listNetworks(ctx, c.NetworkName())
	if err != nil {
		return Network{}, fmt.Errorf("read network %s: %w", c.NetworkName(), withHint(err))
	}
	if len(all) == 0 {
		return Network{Name: c.NetworkName()}, nil
	}
	return c.toNetwork(all[0]), nil
}

// ensureNetwork returns the network and creates it if needed. Nodes and load balancers need fixed addresses: a
// control plane does not survive a change of its address after a host reboot. The engine supports fixed addresses
// only on networks with an explicit subnet. The caller holds c.createMu until a container uses the network, because
// an unused network may be deleted. A new network contains the address around, if that is not zero and its subnet is free.
//
// It returns *NameTakenError, *NetworkIsolationError or *SubnetError.
func (c *Client) ensureNetwork(ctx context.Context, around netip.Addr) (Network, error) {
	if c.parent != nil {
		if err := c.recordUse(ctx); err != nil {
			return Network{}, err
		}
		defer c.node.checkLater()
		return c.findOrCreateNetwork(ctx, around)
	}
	if err := c.claimSharedRecord(ctx); err != nil {
		return Network{}, err
	}
	found, err := c.findOrCreateNetwork(ctx, around)
	if err != nil {
		return found, err
	}
	c.node.checkLater()
	if err := c.claimOwnership(ctx); err != nil {
		return found, err
	}
	if err := c.recordSharedNetwork(ctx, found.ID); err != nil {
		return found, err
	}
	return found, c.saveRecord(found)
}

func (c *Client) findOrCreateNetwork(ctx context.Context, around netip.Addr) (Network, error) {
	found, err := c.Network(ctx)
	if err != nil {
		return found, err
	}
	if found.TakenBy != "" {
		return found, &NameTakenError{Kind: "network", Name: found.Name, For: "management cluster " + c.managementID, Owner: found.TakenBy}
	}
	// A moved cluster stays isolated, whatever the setting of its new management cluster.
	if found.Exists && (found.Isolated == c.isolated || found.Isolated && c.parent != nil) {
		return found, nil
	}
	if found.Exists {
		users, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: c.ownLabel()})
		if err != nil {
			return found, fmt.Errorf("list users of network %s: %w", found.Name, err)
		}
		if len(users.Items) > 0 {
			return found, &NetworkIsolationError{Name: found.Name, Isolated: found.Isolated, Containers: len(users.Items)}
		}
		if err := c.removeNetwork(ctx, found.ID); err != nil {
			return found, fmt.Errorf("replace network %s: %w", found.Name, err)
		}
	}
	return c.createNetwork(ctx, around)
}

const mtuOption = "com.docker.network.driver.mtu"

// ErrRootless reports an engine whose networks the controllers cannot reach, and in which kubelets lack rights.
var ErrRootless = errors.New("a rootless container engine cannot run nodes; restart the controllers with DOCKER_HOST set to an engine that runs as root")

// refuseUnfitEngine precedes the first container and not the connection, so that existing containers can still be deleted.
func (c *Client) refuseUnfitEngine(ctx context.Context) error {
	info, err := c.api.Info(ctx, client.InfoOptions{})
	if err != nil {
		return fmt.Errorf("read the container engine's settings: %w", withHint(err))
	}
	if slices.Contains(info.Info.SecurityOptions, "name=rootless") {
		return fmt.Errorf("%s: %w", c.engine.Host, ErrRootless)
	}
	warning, err := reachability.Check(ctx, c.api, info.Info)
	if warning != "" {
		c.log.Info(warning)
	}
	return err
}

// createNetwork creates the network in its recorded subnet if that is free, else in another one.
func (c *Client) createNetwork(ctx context.Context, around netip.Addr) (Network, error) {
	name := c.NetworkName()
	if err := c.refuseUnfitEngine(ctx); err != nil {
		return Network{}, err
	}
	// The engine's setting mtu, which hosts behind a VPN need, applies only to its default network. Podman has none of this name.
	standard, err := c.api.NetworkInspect(ctx, "bridge", client.NetworkInspectOptions{})
	if err != nil && !isNotFound(err) {
		return Network{}, fmt.Errorf("read the MTU of network bridge: %w", withHint(err))
	}
	const attempts = 3 // another process may take the subnet or the name between the two steps
	var lastErr error
	for attempt := range attempts {
		var err error
		subnet := c.record.Subnet
		if attempt > 0 || !subnet.Addr().Is4() {
			subnet, err = c.findFreeSubnet(ctx, around)
		}
		if err == nil {
			_, err = c.api.NetworkCreate(ctx, name, c.networkOptions(subnet, standard.Network.Options[mtuOption]))
			if err == nil || isNetworkAlreadyExists(err) {
				return c.removeDuplicateNetworks(ctx)
			}
		}
		lastErr = err
		retry := isNetworkAlreadyExists(err) || isNotFound(err) || foreign.SubnetUnavailable(err) && !errors.As(err, new(*SubnetError))
		if !retry {
			break
		}
	}
	if errors.As(lastErr, new(*SubnetError)) {
		return Network{}, lastErr
	}
	if foreign.SubnetUnavailable(lastErr) {
		return Network{}, &SubnetError{Network: name, Cause: lastErr}
	}
	return Network{}, fmt.Errorf("create network %s: %w", name, withHint(lastErr))
}

// removeDuplicateNetworks keeps only the oldest network of our name. Engines before API 1.44 allow duplicate names,
// so two processes may create the network at the same time.
func (c *Client) removeDuplicateNetworks(ctx context.Context) (Network, error) {
	all, err := c.listNetworks(ctx, c.NetworkName())
	if err != nil {
		return Network{}, fmt.Errorf("read network %s: %w", c.NetworkName(), err)
	}
	if len(all) == 0 {
		return Network{}, fmt.Errorf("create network %s: another program removed it at once", c.NetworkName())
	}
	for _, duplicate := range all[1:] {
		if duplicate.Labels[LabelManagementCluster] != c.managementID {
			continue
		}
		if err := c.removeNetwork(ctx, duplicate.ID); err != nil {
			return Network{}, fmt.Errorf("remove duplicate network %s: %w", c.NetworkName(), err)
		}
	}
	return c.toNetwork(all[0]), nil
}

// networkOptions returns the network's configuration. The engine assigns addresses of the lower half to containers
// attached by hand; this package assigns addresses of the upper half.
//
// An isolated network has a default route to a gateway that does not exist, so connections out of the host fail with
// "no route to host" after a moment. The engine's "internal" networks do not work: they have no default route, which
// kubeadm needs to find the node's address, and on hosts with br_netfilter they drop packets between pods of
// different nodes.
func (c *Client) networkOptions(subnet netip.Prefix, mtu string) client.NetworkCreateOptions {
	ipam := network.IPAMConfig{Subnet: subnet, IPRange: lowerHalf(subnet), Gateway: subnet.Addr().Next()}
	options := map[string]string{"com.docker.network.bridge.enable_icc": "true"}
	// 1500 is the default, which must not override the engine's default-network-opts.
	if mtu != "" && mtu != "1500" {
		options[mtuOption] = mtu
	}
	if c.isolated {
		ipam.AuxAddress = map[string]netip.Addr{"DefaultGatewayIPv4": lastHost(subnet)}
		options["com.docker.network.bridge.enable_ip_masquerade"] = "false"
	}
	return client.NetworkCreateOptions{
		Driver: "bridge", IPAM: &network.IPAM{Driver: "default", Config: []network.IPAMConfig{ipam}}, Options: options,
		Labels: map[string]string{LabelManagementCluster: c.managementID, LabelIsolated: strconv.FormatBool(c.isolated)},
	}
}

// DeleteNetwork deletes the network unless containers of this management cluster exist, running or not. It always
// deletes leftovers of an interrupted creation. deleted is false with a nil error if the network is still in use.
func (c *Client) DeleteNetwork(ctx context.Context) (deleted bool, err error) {
	err = c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error {
		deleted, err = c.deleteNetwork(ctx)
		if err == nil && c.parent != nil {
			_, err = c.parent.deleteNetwork(ctx) // releases its record and owner volume, if this was its last cluster
		}
		return err
	})
	return deleted, err
}

func (c *Client) deleteNetwork(ctx context.Context) (deleted bool, err error) {
	c.createMu.Lock()
	defer c.createMu.Unlock()
	if err := c.removeProbeNetworks(ctx); err != nil {
		return false, err
	}
	found, err := c.listNetworks(ctx, c.NetworkName())
	if err != nil {
		return false, fmt.Errorf("read network %s: %w", c.NetworkName(), withHint(err))
	}
	found = slices.DeleteFunc(found, func(n network.Inspect) bool { return n.Labels[LabelManagementCluster] != c.managementID })
	thawErr := c.removeThawContainers(ctx)
	if err := c.removeUnusedMarkers(ctx); err != nil {
		return false, err
	}
	users, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: c.ownLabel()})
	if err != nil {
		return false, fmt.Errorf("list users of network %s: %w", c.NetworkName(), err)
	}
	// Thaw containers have no network. One that cannot be removed holds up only the last cluster, after which nothing would try again.
	if slices.ContainsFunc(users.Items, func(item container.Summary) bool { return item.Labels[LabelRole] != string(roleThawer) }) {
		return len(found) == 0, nil
	}
	if thawErr != nil {
		return false, thawErr
	}
	for _, item := range found {
		if err := c.disconnectNodes(ctx, item); err != nil {
			return false, err
		}
		err := c.removeNetwork(ctx, item.ID)
		if foreign.NetworkInUse(err) {
			return false, nil // by a container attached by hand
		}
		if err != nil {
			return false, fmt.Errorf("delete network %s: %w", item.Name, err)
		}
	}
	if c.parent != nil {
		return true, nil // the owner volume of that ID belongs to another data directory
	}
	if moved, err := c.listMarkers(ctx, LabelMovedTo+"="+c.managementID); err != nil || len(moved) > 0 {
		return err == nil, err // clusters that have moved here still use the engine
	}
	if err := c.releaseOwnership(ctx); err != nil {
		return false, err
	}
	if err := c.releaseSharedRecord(ctx); err != nil {
		return false, err
	}
	return true, c.removeRecord()
}

func (c *Client) removeNetwork(ctx context.Context, id string) error {
	if _, err := c.api.NetworkRemove(ctx, id, client.NetworkRemoveOptions{}); err != nil && !isNotFound(err) {
		return err
	}
	return nil
}

// listNetworks returns the networks with exactly this name, ours first, then by age. The engine's name filter also
// matches substrings.
func (c *Client) listNetworks(ctx context.Context, name string) ([]network.Inspect, error) {
	list, err := c.api.NetworkList(ctx, client.NetworkListOptions{Filters: client.Filters{}.Add("name", name)})
	if err != nil {
		return nil, err
	}
	var all []network.Inspect
	for _, item := range list.Items {
		if item.Name != name {
			continue
		}
		inspected, err := c.api.NetworkInspect(ctx, item.ID, client.NetworkInspectOptions{})
		if isNotFound(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, inspected.Network)
	}
	foreign := func(n network.Inspect) int {
		if n.Labels[LabelManagementCluster] == c.managementID {
			return 0
		}
		return 1
	}
	slices.SortFunc(all, func(a, b network.Inspect) int {
		return cmp.Or(foreign(a)-foreign(b), a.Created.Compare(b.Created), strings.Compare(a.ID, b.ID))
	})
	return all, nil
}

func (c *Client) toNetwork(inspected network.Inspect) Network {
	result := Network{Name: inspected.Name}
	if inspected.Labels[LabelManagementCluster] != c.managementID {
		result.TakenBy = describeOwner(inspected.Labels, "a network that slipway did not make")
		return result
	}
	result.Exists, result.ID, result.Isolated = true, inspected.ID, inspected.Labels[LabelIsolated] == "true"
	result.addressUsers = map[netip.Addr]string{}
	for _, config := range inspected.IPAM.Config {
		if config.Subnet.Addr().Is4() {
			result.Subnet, result.Gateway = config.Subnet, config.Gateway
		}
	}
	for endpoint := range maps.Values(inspected.Containers) {
		result.addressUsers[endpoint.IPv4Address.Addr()] = "container " + endpoint.Name
	}
	return result
}
