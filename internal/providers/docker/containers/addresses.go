// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"net/netip"

	"github.com/moby/moby/client"
)

// findFreeAddress chooses the fixed address for a new container. The caller holds c.createMu until the container
// exists.
func (c *Client) findFreeAddress(ctx context.Context, network Network, name string) (netip.Addr, error) {
	users, err := c.usedAddresses(ctx, network)
	if err != nil {
		return netip.Addr{}, err
	}
	address, ok := chooseAddress(network.Subnet, name, users)
	if !ok {
		return netip.Addr{}, fmt.Errorf("choose address of container %s: all addresses of network %s (%s) are in use: delete unused machines", name, network.Name, network.Subnet)
	}
	return address, nil
}

// loadBalancerAddress returns the fixed address for a new load balancer: the cluster's endpoint if it is an address
// of our network, else a free one. It returns *EndpointTakenError if the endpoint is in use. The caller holds
// c.createMu.
func (c *Client) loadBalancerAddress(ctx context.Context, network Network, spec LoadBalancerSpec) (netip.Addr, error) {
	endpoint := spec.Address
	if !endpoint.IsValid() || !network.Subnet.Contains(endpoint) {
		return c.findFreeAddress(ctx, network, c.LoadBalancerName(spec.Cluster))
	}
	users, err := c.usedAddresses(ctx, network)
	if err != nil {
		return netip.Addr{}, err
	}
	user, taken := users[endpoint]
	if !taken && network.isReserved(endpoint) {
		user, taken = "the network itself", true
	}
	if taken {
		return netip.Addr{}, &EndpointTakenError{Cluster: spec.Cluster, Address: endpoint, Network: network.Name, TakenBy: user}
	}
	return endpoint, nil
}

// usedAddresses maps each address in use on our network to its user. Stopped containers keep their addresses.
func (c *Client) usedAddresses(ctx context.Context, network Network) (map[netip.Addr]string, error) {
	users := map[netip.Addr]string{}
	maps.Copy(users, network.addressUsers)
	list, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: c.ownLabel()})
	if err != nil {
		return nil, fmt.Errorf("list addresses in use: %w", err)
	}
	for _, item := range list.Items {
		if address, err := netip.ParseAddr(item.Labels[LabelAddress]); err == nil {
			users[address] = "container " + containerName(item)
		}
	}
	return users, nil
}

// isReserved reports whether an address of the network must not be assigned to a container.
func (n Network) isReserved(address netip.Addr) bool {
	last := lastHost(n.Subnet)
	return address == n.Subnet.Masked().Addr() || address == n.Gateway || address == last || address == last.Next()
}

// chooseAddress picks a free address from the upper half of the subnet. The search starts at an offset derived from
// the name, so that an address is rarely reused soon: peers with an old connection or ARP entry would mistake the new
// node for the previous one.
func chooseAddress(subnet netip.Prefix, name string, users map[netip.Addr]string) (netip.Addr, bool) {
	if !subnet.IsValid() || !subnet.Addr().Is4() || subnet.Bits() > 29 {
		return netip.Addr{}, false
	}
	half := uint32(1) << (31 - subnet.Bits())
	base := addressToInt(subnet.Masked().Addr()) + half
	usable := half - 2 // excluded are the broadcast address and the fake gateway of an isolated network
	sum := sha256.Sum256([]byte(name))
	start := binary.BigEndian.Uint32(sum[:4]) % usable
	for i := range usable {
		candidate := intToAddress(base + (start+i)%usable)
		if _, used := users[candidate]; !used {
			return candidate, true
		}
	}
	return netip.Addr{}, false
}

// lowerHalf returns the half of the subnet from which the engine assigns addresses itself.
func lowerHalf(subnet netip.Prefix) netip.Prefix {
	return netip.PrefixFrom(subnet.Masked().Addr(), subnet.Bits()+1)
}

// lastHost returns the last address before the broadcast address.
func lastHost(subnet netip.Prefix) netip.Addr {
	size := uint32(1) << (32 - subnet.Bits())
	return intToAddress(addressToInt(subnet.Masked().Addr()) + size - 2)
}

func addressToInt(address netip.Addr) uint32 {
	bytes := address.As4()
	return binary.BigEndian.Uint32(bytes[:])
}

func intToAddress(value uint32) netip.Addr {
	var bytes [4]byte
	binary.BigEndian.PutUint32(bytes[:], value)
	return netip.AddrFrom4(bytes)
}
