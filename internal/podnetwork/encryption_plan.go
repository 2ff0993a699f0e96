// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
)

// encryptionPlan has the other nodes, as the encryption sees them.
type encryptionPlan struct {
	// Own is this node in the IP family of endpoints and probes. Its Pods are invalid if it has no range or no address.
	Own   tunnelEnd
	Peers []plannedPeer
	// Plain are this node and those that it reaches without encryption.
	Plain []node
	// Closed are the ranges that need encryption and have no key. Packets to them are rejected.
	Closed []netip.Prefix
	// Complete is true if all other nodes with a Pod range are Peers.
	Complete bool
	Problems []string
}

type plannedPeer struct {
	tunnelEnd
	Key    wireGuardKey
	Ranges []netip.Prefix
	MTU    int
	// Used is false while only probes are encrypted.
	Used bool
}

// planEncryption encrypts between two nodes if one of them requires it. So both switch at the same time while the agents are replaced one by one.
func planEncryption(self node, required bool, nodes []node) encryptionPlan {
	own, others := tunnelEnds(self.Name, nodes, false)
	if !own.Pods.IsValid() {
		own, others = tunnelEnds(self.Name, nodes, true)
	}
	p, ends, ranges := encryptionPlan{Own: own, Plain: []node{self}, Complete: true}, map[string]tunnelEnd{}, map[string][]netip.Prefix{}
	for _, end := range others {
		ends[end.Name] = end
	}
	for block, owner := range prefixOwners(self.Name, nodes, new([]string)) {
		ranges[owner.Name] = append(ranges[owner.Name], block)
	}
	byAge := slices.SortedFunc(slices.Values(nodes), func(a, b node) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name)) })
	successors, holders := map[netip.Addr]string{}, map[string]string{self.WireGuard.Key: self.Name}
	for _, n := range byAge {
		successors[ends[n.Name].Address] = n.Name
	}
	for _, n := range byAge {
		if n.Name == self.Name || len(ranges[n.Name]) == 0 {
			continue
		}
		used := required || n.WireGuard.Mode == encryptionRequired
		if !used {
			p.Plain = append(p.Plain, n)
		}
		end, addressed := ends[n.Name]
		switch key, valid := n.WireGuard.key(); {
		case !valid, !addressed, successors[end.Address] != n.Name: // the last is the Node of an earlier machine on a host
		case holders[n.WireGuard.Key] != "":
			p.Problems = append(p.Problems, fmt.Sprintf("node %s has the WireGuard key of node %s, and is ignored: replace its machine",
				n.Name, holders[n.WireGuard.Key]))
		default:
			holders[n.WireGuard.Key] = n.Name
			p.Peers = append(p.Peers, plannedPeer{end, key, ranges[n.Name], n.WireGuard.MTU, used})
			continue
		}
		p.Complete = false
		if used {
			p.Closed = append(p.Closed, ranges[n.Name]...)
		}
	}
	return p
}

// routes lead to the device. Without one, link is 0, and they reject all that would have been encrypted.
func (p encryptionPlan) routes(link int, mtuOf func(plannedPeer) int) (routes []route) {
	add := func(dst netip.Prefix, link, mtu int) {
		r := route{Dst: dst, Kind: kindUnreachable, Metric: routeMetric, Protocol: routeProtocol}
		if link != 0 {
			r.Kind, r.Link, r.MTU = kindLink, link, mtu
		}
		routes = append(routes, r)
	}
	for _, block := range p.Closed {
		add(block, 0, 0)
	}
	for _, peer := range p.Peers {
		if link != 0 {
			add(single(peer.sizeAddress()), link, 0)
		}
		for _, block := range peer.Ranges {
			mtu := mtuOf(peer)
			if peer.Used && block.Addr().Is6() {
				add(block, link, max(mtu, minimumMTU6))
			} else if peer.Used {
				add(block, link, mtu)
			}
		}
	}
	return routes
}

// podMTU is that of the narrowest route, because a Pod with a larger one loses a datagram before ICMP has told it.
// One node cannot shrink all Pods further than IPv6 allows.
func podMTU(device int, routes []route) int {
	for _, r := range routes {
		if r.MTU > 0 {
			device = min(device, max(r.MTU, minimumMTU6))
		}
	}
	return device
}

// guardedRanges are those of the cluster, which include the ranges of Nodes that are not known yet, and those of Nodes outside of them.
func guardedRanges(cluster []netip.Prefix, nodes []node) []netip.Prefix {
	ranges := slices.Clone(cluster)
	for _, n := range nodes {
		for _, block := range n.PodCIDRs {
			if !slices.ContainsFunc(ranges, func(r netip.Prefix) bool { return r.Bits() <= block.Bits() && r.Overlaps(block) }) {
				ranges = append(ranges, block)
			}
		}
	}
	return ranges
}
