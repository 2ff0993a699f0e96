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

// findFreeAddress chooses the fixed address for a new container. The caller holds c.createMu until the container exists.
func (c *Client) findFreeAddress(ctx context.Context, network Network, name string, role Role) (netip.Addr, error) {
	address, err := c.addressFor(ctx, network, Container{Name: name, Role: role})
	if err == nil && !address.IsValid() {
		err = fmt.Errorf("choose address of container %s: all addresses of network %s (%s) are in use: delete unused machines", name, network.Name, network.Subnet)
	}
	return address, err
}

// addressFor returns zero if the network is full or gone. A load balancer's address has free ones following it, if possible.
func (c *Client) addressFor(ctx context.Context, network Network, wanted Container) (netip.Addr, error) {
	users, balancers, err := c.usedAddresses(ctx, network, wanted.ID)
	if err != nil {
		return netip.Addr{}, err
	}
	for _, balancer := range balancers {
		for _, address := range serviceAddresses(network.Subnet, balancer, users) {
			users[address] = "Services"
		}
	}
	address, ok := chooseAddress(network.Subnet, wanted.Name, users, serviceAddressCount(network.Subnet))
	if !ok || wanted.Role != RoleLoadBalancer {
		address, _ = chooseAddress(network.Subnet, wanted.Name, users, 0)
	}
	return address, nil
}

// mustMove repeats the choice for a container that has not started, because c.createMu does not stop other processes. Of two containers
// that were created at the same time, at least one sees the other here. The engine itself protects only the addresses of running ones.
func (c *Client) mustMove(ctx context.Context, created Container) (bool, error) {
	if !created.NeverStarted() {
		return false, nil
	}
	network, err := c.Network(ctx)
	if err != nil {
		return false, err
	}
	address, err := c.addressFor(ctx, network, created)
	return address != created.Address, err
}

// loadBalancerAddress returns the fixed address for a new load balancer: the cluster's endpoint if it is an address
// of our network, else a free one. It returns *EndpointTakenError if the endpoint is in use. The caller holds
// c.createMu.
func (c *Client) loadBalancerAddress(ctx context.Context, network Network, spec LoadBalancerSpec) (netip.Addr, error) {
	endpoint := spec.Address
	if !endpoint.IsValid() || !network.Subnet.Contains(endpoint) {
		return c.findFreeAddress(ctx, network, c.LoadBalancerName(spec.Cluster), RoleLoadBalancer)
	}
	users, _, err := c.usedAddresses(ctx, network, "")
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
func (c *Client) usedAddresses(ctx context.Context, network Network, exceptID string) (users map[netip.Addr]string, balancers []netip.Addr, _ error) {
	users = map[netip.Addr]string{}
	maps.Copy(users, network.addressUsers)
	list, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: c.ownLabel()})
	if err != nil {
		return nil, nil, fmt.Errorf("list addresses in use: %w", err)
	}
	for _, item := range list.Items {
		if address, err := netip.ParseAddr(item.Labels[LabelAddress]); err == nil && item.ID != exceptID {
			users[address] = "container " + containerName(item)
			if item.Labels[LabelRole] == string(RoleLoadBalancer) {
				balancers = append(balancers, address)
			}
		}
	}
	return users, balancers, nil
}

// ServiceAddresses returns consecutive addresses for the Services of the cluster whose load balancer has this address.
func (c *Client) ServiceAddresses(ctx context.Context, balancer netip.Addr) (addresses []netip.Addr, err error) {
	err = c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) error {
		network, err := c.Network(ctx)
		if err != nil {
			return err
		}
		users, _, err := c.usedAddresses(ctx, network, "")
		addresses = serviceAddresses(network.Subnet, balancer, users)
		return err
	})
	return addresses, err
}

// serviceAddresses returns the free addresses that directly follow a load balancer's. New containers avoid them, so the load balancer is
// their only record, which all management clusters on the engine see. There are none in the half that the engine assigns.
func serviceAddresses(subnet netip.Prefix, balancer netip.Addr, users map[netip.Addr]string) (addresses []netip.Addr) {
	if !subnet.Contains(balancer) || lowerHalf(subnet).Contains(balancer) {
		return nil
	}
	count := int(serviceAddressCount(subnet))
	for next := balancer.Next(); len(addresses) < count && next.Less(lastHost(subnet)) && users[next] == ""; next = next.Next() {
		addresses = append(addresses, next)
	}
	return addresses
}

// serviceAddressCount is 32 in Docker's default subnets, and 4 in a /24.
func serviceAddressCount(subnet netip.Prefix) uint32 {
	return uint32(1) << min(32-subnet.Bits(), 11) / 64
}

// isReserved reports whether an address of the network must not be assigned to a container.
func (n Network) isReserved(address netip.Addr) bool {
	last := lastHost(n.Subnet)
	return address == n.Subnet.Masked().Addr() || address == n.Gateway || address == last || address == last.Next()
}

// chooseAddress picks a free address from the upper half of the subnet. The search starts at an offset derived from
// the name, so that an address is rarely reused soon: peers with an old connection or ARP entry would mistake the new
// node for the previous one.
func chooseAddress(subnet netip.Prefix, name string, users map[netip.Addr]string, following uint32) (netip.Addr, bool) {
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
		if _, used := users[candidate]; !used && len(serviceAddresses(subnet, candidate, users)) >= int(following) {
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
