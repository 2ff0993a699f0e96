// SPDX-License-Identifier: Apache-2.0

package main

import (
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// standInMetric loses against the routes of any network manager, and does not collide with them.
const standInMetric = 1_000_000 + routeProtocol

// nodeRoutes are the last IPv4 route to the node's subnet and the last default route. Without the first no other node is reachable, and
// without the second the node's own programs reach no Service. Many network managers write them only at a boot.
type nodeRoutes [2]*netlink.Route

// ensure adds a stand-in for a lost route, and deletes it when the host has its own again. Stand-ins lack routeProtocol, because a host must
// keep them when it is cleaned.
func (last *nodeRoutes) ensure(own []netip.Addr) (added []string, _ error) {
	routes, err := listRoutes(netlink.FAMILY_V4)
	if err != nil {
		return nil, err
	}
	var found [2][]netlink.Route
	for _, r := range routes {
		source, _ := netip.AddrFromSlice(r.Src.To4())
		switch dst, ok := prefixOf(r.Dst); {
		case !ok || dst.Bits() == 0:
			found[1] = append(found[1], r)
		case slices.Contains(own, source) && dst.Contains(source) && r.Gw == nil:
			found[0] = append(found[0], r)
		}
	}
	for i, present := range found {
		if len(present) == 0 {
			// The kernel refuses the route while its link is down, or if its source or gateway no longer fits.
			if last[i] != nil && netlink.RouteAdd(last[i]) == nil {
				added = append(added, last[i].Dst.String())
			}
			continue
		}
		last[i] = standInFor(present[0]) // the kernel lists the lowest metric first
		if at := slices.IndexFunc(present, func(r netlink.Route) bool { return r.Priority == standInMetric }); at > 0 {
			_ = netlink.RouteDel(&present[at]) // it has no effect any more
		}
	}
	return added, nil
}

// standInFor returns nil for a route that rejects, and for that of a routing daemon, which withdraws routes on purpose.
func standInFor(r netlink.Route) *netlink.Route {
	ofRoutingDaemon := r.Protocol > unix.RTPROT_STATIC && r.Protocol != unix.RTPROT_DHCP
	if r.Type != unix.RTN_UNICAST || r.LinkIndex == 0 || r.Via != nil || ofRoutingDaemon {
		return nil
	}
	return &netlink.Route{
		LinkIndex: r.LinkIndex, Dst: r.Dst, Src: r.Src, Gw: r.Gw, Scope: r.Scope, MTU: r.MTU, Flags: r.Flags & unix.RTNH_F_ONLINK, Priority: standInMetric,
	}
}
