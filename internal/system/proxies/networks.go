// SPDX-License-Identifier: Apache-2.0

package proxies

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// networkReadInterval limits how often the interfaces are read for addresses on other networks.
const networkReadInterval = 100 * time.Millisecond

// ownNetworks are the networks that need no proxy.
var ownNetworks = &networks{read: readOwnNetworks}

// AddNetwork adds a container network of which this machine, such as a Pod, has no interface.
func AddNetwork(network netip.Prefix) {
	ownNetworks.mu.Lock()
	defer ownNetworks.mu.Unlock()
	if network.IsValid() && !slices.Contains(ownNetworks.added, network) {
		ownNetworks.added = append(ownNetworks.added, network)
	}
}

// networks caches the prefixes of networks.
type networks struct {
	read func() []netip.Prefix

	mu           sync.Mutex
	known, added []netip.Prefix
	readAt       time.Time
}

// contain reads the networks again if no known one has the address.
func (n *networks) contain(address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	has := func(network netip.Prefix) bool { return network.Contains(address) }
	n.mu.Lock()
	defer n.mu.Unlock()
	if slices.ContainsFunc(n.known, has) || slices.ContainsFunc(n.added, has) {
		return true
	}
	if time.Since(n.readAt) < networkReadInterval {
		return false
	}
	n.known, n.readAt = n.read(), time.Now()
	return slices.ContainsFunc(n.known, has)
}

// readOwnNetworks returns the addresses of this machine, and the networks of bridges, which connect containers and virtual
// machines of this host. If this process runs in a container, it also returns the container's networks.
func readOwnNetworks() []netip.Prefix {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil
	}
	var found []netip.Prefix
	for _, one := range interfaces {
		addresses, err := one.Addrs()
		if err != nil {
			continue // the interface was just deleted
		}
		direct := connectsContainers(filepath.Join("/sys/class/net", one.Name))
		for _, address := range addresses {
			network, err := netip.ParsePrefix(address.String())
			if err != nil {
				continue
			}
			if !direct {
				network = netip.PrefixFrom(network.Addr(), network.Addr().BitLen())
			}
			found = append(found, network.Masked())
		}
	}
	return found
}

// connectsContainers reports whether an interface, given by its directory in /sys, is a bridge with virtual ports only, or
// one end of a pair whose other end is in another network namespace.
func connectsContainers(directory string) bool {
	if ports, _ := filepath.Glob(filepath.Join(directory, "lower_*", "device")); len(ports) > 0 {
		return false // the bridge belongs to the network of the host
	}
	if below, _ := filepath.Glob(filepath.Join(directory, "lower_*")); len(below) > 0 {
		_, err := os.Stat(filepath.Join(directory, "bridge"))
		return err == nil // otherwise it is a VLAN, for example
	}
	// A bridge without ports gets no further: a server on another network may have an address in the subnet of an unused docker0.
	number := func(file string) string {
		text, _ := os.ReadFile(filepath.Join(directory, file))
		return strings.TrimSpace(string(text))
	}
	peer := number("iflink")
	return peer != "" && peer != "0" && peer != number("ifindex")
}
