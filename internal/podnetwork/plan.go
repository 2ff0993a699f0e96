// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

const (
	// routeProtocol identifies the agent's routes (rtm_protocol of rtnetlink(7)), including routes of
	// earlier runs. The kernel uses the numbers 0 to 4, and iproute2 and FRR name others; this number
	// is unused.
	routeProtocol = 83

	// routeMetric is the metric of the agent's routes. No other program uses it by default, so the
	// routes of other programs to the same destination do not conflict.
	routeMetric = 2083
)

// node contains the fields of a Node object that the agent uses.
type node struct {
	Name      string
	UID       string
	Created   time.Time
	PodCIDRs  []netip.Prefix // masked; Kubernetes allows at most one for each family
	Addresses []netip.Addr   // addresses of type InternalIP, in their original order
	WireGuard publication
	Ready     bool
	Reach     reachReport
	Agent     string // agentWithProbes or agentWithoutProbes; empty if the Node lists neither
}

// address returns the first InternalIP of the same IP family as prefix.
func (n node) address(prefix netip.Prefix) (netip.Addr, bool) {
	for _, a := range n.Addresses {
		if a.Is4() == prefix.Addr().Is4() {
			return a, true
		}
	}
	return netip.Addr{}, false
}

// routeKind defines how a route handles packets.
type routeKind string

const (
	kindVia         routeKind = "via"         // sends packets to the gateway in Via
	kindUnreachable routeKind = "unreachable" // rejects packets with an ICMP error
	kindLink        routeKind = "link"        // sends packets to the device in Link
	kindOther       routeKind = "other"       // any kind that the agent does not create
)

// route is a route in the kernel's main table.
type route struct {
	Dst      netip.Prefix // masked
	Kind     routeKind
	Via      netip.Addr // valid only with kindVia
	Link     int        // valid only with kindLink
	MTU      int        // valid only with kindLink; 0 for that of the device
	Metric   int
	Protocol int
}

func (r route) owned() bool { return r.Protocol == routeProtocol }

func (r route) String() string {
	if r.Kind == kindVia {
		return fmt.Sprintf("%s via %s", r.Dst, r.Via)
	}
	return fmt.Sprintf("%s %s", r.Kind, r.Dst)
}

// operation is the operation of a change.
type operation string

const (
	opAdd     operation = "add"     // fails if a route with the same destination and metric exists
	opReplace operation = "replace" // replaces the gateway atomically
	opDelete  operation = "delete"
)

// change is one change to the kernel's routes.
type change struct {
	Op    operation
	Route route
}

func (c change) String() string { return string(c.Op) + " " + c.Route.String() }

// routePlan is the result of planRoutes. Each problem names the object, the cause and the next step.
// Problems do not block the changes.
type routePlan struct {
	Changes  []change
	Problems []string
}

// planRoutes returns the changes to current, which is the complete main table for both IP families.
// After these changes, the pod CIDRs of other nodes lead to the InternalIPs of these nodes, packets to
// unused addresses in this node's own pod CIDRs are rejected, and no other route of the agent exists.
// It never changes the routes of other programs. The changes must be applied in order.
// The routes of the tunnel are added, and replace direct ones.
func planRoutes(self string, nodes []node, current []route, tunnel ...route) routePlan {
	desired, problems := desiredRoutes(self, nodes)
	for _, r := range tunnel {
		desired[r.Dst] = r
	}
	p := routePlan{Problems: problems}

	type key struct {
		dst    netip.Prefix
		metric int
	}
	ours := map[key]route{}
	foreign := map[key]bool{}
	for _, r := range current {
		k := key{r.Dst, r.Metric}
		if r.owned() {
			ours[k] = r
			continue
		}
		foreign[k] = true
		if _, ok := desired[r.Dst]; ok && r.Metric <= routeMetric {
			p.Problems = append(p.Problems, fmt.Sprintf(
				"another program created route %s (protocol %d, metric %d), which takes precedence over the route to the pods in that range: remove it with \"ip route del\"",
				r, r.Protocol, r.Metric))
		}
	}

	for dst, r := range desired {
		k := key{dst, routeMetric}
		have, ok := ours[k]
		delete(ours, k)
		switch {
		case foreign[k]:
			// Already reported above. The kernel identifies routes by destination and metric, so a
			// change could affect the foreign route.
		case !ok:
			p.Changes = append(p.Changes, change{opAdd, r})
		case have == r:
		case have.Kind == r.Kind && (r.Kind == kindVia || r.Kind == kindLink):
			p.Changes = append(p.Changes, change{opReplace, r})
		default:
			// In IPv6, the kernel cannot replace a gateway route by an unreachable route; it would add
			// a second route.
			p.Changes = append(p.Changes, change{opDelete, have}, change{opAdd, r})
		}
	}
	for k, r := range ours {
		if !foreign[k] {
			p.Changes = append(p.Changes, change{opDelete, r})
		}
	}
	slices.SortStableFunc(p.Changes, func(a, b change) int {
		// The route to a gateway in the tunnel precedes the range that begins with its address.
		return cmp.Or(a.Route.Dst.Addr().Compare(b.Route.Dst.Addr()), b.Route.Dst.Bits()-a.Route.Dst.Bits())
	})
	slices.Sort(p.Problems)
	return p
}

// desiredRoutes returns the desired routes by destination, and the problems of the nodes.
func desiredRoutes(self string, nodes []node) (map[netip.Prefix]route, []string) {
	desired := map[netip.Prefix]route{}
	var problems []string
	for prefix, n := range prefixOwners(self, nodes, &problems) {
		r := route{Dst: prefix, Metric: routeMetric, Protocol: routeProtocol}
		if n.Name == self {
			// Each running pod has its own, more specific route. Without this route, packets to deleted
			// pods would leave through the default route, and connections would time out instead of
			// failing immediately.
			r.Kind = kindUnreachable
			desired[prefix] = r
			continue
		}
		via, ok := n.address(prefix)
		if !ok {
			problems = append(problems, fmt.Sprintf(
				"node %s has pod range %s but no InternalIP of that family: its pods are unreachable until its kubelet reports one (--node-ip)",
				n.Name, prefix))
			continue
		}
		r.Kind, r.Via = kindVia, via
		desired[prefix] = r
	}
	return desired, problems
}

// prefixOwners maps each pod CIDR to its node. If several Node objects have the same CIDR, this node
// takes precedence, then the newest object, because the machines of older objects are being deleted.
func prefixOwners(self string, nodes []node, problems *[]string) map[netip.Prefix]node {
	sorted := slices.Clone(nodes)
	slices.SortFunc(sorted, func(a, b node) int {
		switch {
		case a.Name == b.Name:
			return 0
		case a.Name == self:
			return -1
		case b.Name == self:
			return 1
		}
		return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(b.UID, a.UID), cmp.Compare(a.Name, b.Name))
	})
	owners := map[netip.Prefix]node{}
	for _, n := range sorted {
		for _, prefix := range n.PodCIDRs {
			if first, ok := owners[prefix]; ok {
				if first.Name != n.Name {
					*problems = append(*problems, fmt.Sprintf(
						"nodes %s and %s both have pod range %s, which is routed to %s; delete the Node object that has no machine",
						first.Name, n.Name, prefix, first.Name))
				}
				continue
			}
			owners[prefix] = n
		}
	}
	return owners
}
