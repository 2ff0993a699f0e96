// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// attachment is the link of a Pod on this node. The ptp plugin names links at random, so unlike addresses they are not reused.
type attachment struct {
	Link      string
	Addresses []netip.Prefix // never empty
	Owner     string         // the Pod as namespace/UID; empty if the container runtime keeps no results
}

// readAttachments returns the links that have routes to single addresses in own, sorted by name.
func readAttachments(own []netip.Prefix, resultsDir string) (attached []attachment, _ error) {
	owners, err := readResults(resultsDir)
	if err != nil {
		return nil, fmt.Errorf("read the container runtime's CNI results: %w", err)
	}
	routes, err := listRoutes(netlink.FAMILY_ALL)
	if err != nil {
		return nil, err
	}
	addresses := map[int][]netip.Prefix{}
	for _, r := range routes {
		// The kernel's own routes lead to the gateway's address.
		if dst, ok := prefixOf(r.Dst); ok && dst.IsSingleIP() && r.Protocol != unix.RTPROT_KERNEL && slices.ContainsFunc(own, dst.Overlaps) {
			addresses[r.LinkIndex] = append(addresses[r.LinkIndex], dst)
		}
	}
	links, err := listLinks()
	if err != nil {
		return nil, err
	}
	for _, link := range links {
		name, index := link.Attrs().Name, link.Attrs().Index
		if len(addresses[index]) > 0 && (owners[name].Owner != "" || len(owners) == 0) {
			attached = append(attached, attachment{name, addresses[index], owners[name].Owner})
		}
	}
	slices.SortFunc(attached, func(a, b attachment) int { return strings.Compare(a.Link, b.Link) })
	return attached, nil
}

// flowsOf selects the tracked connections of addresses, also if they were made through a Service.
type flowsOf map[netip.Addr]bool

func (f flowsOf) MatchConntrackFlow(flow *netlink.ConntrackFlow) bool {
	return slices.ContainsFunc([]net.IP{flow.Forward.SrcIP, flow.Reverse.SrcIP}, func(ip net.IP) bool {
		address, _ := netip.AddrFromSlice(ip)
		return f[address.Unmap()]
	})
}

func (f flowsOf) forget() error {
	families := map[netlink.InetFamily]bool{}
	for address := range f {
		if address.Is4() {
			families[unix.AF_INET] = true
		} else {
			families[unix.AF_INET6] = true
		}
	}
	for family := range families {
		if _, err := netlink.ConntrackDeleteFilters(netlink.ConntrackTable, family, f); err != nil {
			return fmt.Errorf("delete the tracked connections of former Pods: %w", err)
		}
	}
	return nil
}
