// SPDX-License-Identifier: Apache-2.0

package netstate

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
)

type podRanges []netip.Prefix

// calicoPools reads Calico's ranges of Pod addresses, which can differ from the Cluster's. Its IP sets stay in the kernel as long as its routes.
func calicoPools() (pools podRanges) {
	for _, family := range []string{"cali40", "cali60"} {
		for _, name := range []string{"all-ipam-pools", "network-ip-pools", "masq-ipam-pools"} {
			set, err := netlink.IpsetList(family + name)
			if err != nil {
				continue // no Calico, or a version with other sets
			}
			for _, entry := range set.Entries {
				if address, ok := netip.AddrFromSlice(entry.IP); ok && entry.CIDR > 0 {
					pools = append(pools, netip.PrefixFrom(address.Unmap(), int(entry.CIDR)))
				}
			}
		}
	}
	return pools
}

func (p podRanges) contain(network *net.IPNet) bool {
	inner, err := netip.ParsePrefix(network.String())
	return err == nil && slices.ContainsFunc(p, func(pool netip.Prefix) bool { return pool.Bits() <= inner.Bits() && pool.Contains(inner.Addr()) })
}

// removeTunnelAddress removes Calico's address from tunl0. The interface belongs to the kernel's module, and cannot be deleted.
func removeTunnelAddress() error {
	addresses, err := dump(func() ([]netlink.Addr, error) { return netlink.AddrList(nil, netlink.FAMILY_V4) })
	if err != nil {
		return fmt.Errorf("list addresses: %w", err)
	}
	for _, address := range addresses {
		if address.Label != "tunl0" || !calicoPools().contain(address.IPNet) {
			continue
		}
		tunnel := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: address.LinkIndex, Name: address.Label}}
		if err := netlink.AddrDel(tunnel, &address); err != nil {
			return fmt.Errorf("delete the address %s: %w", address, err)
		}
	}
	return nil
}
