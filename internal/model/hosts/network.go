// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// NetworkLabel on a Cluster selects Slipway's Pod network by the value DefaultNetwork.
const NetworkLabel, DefaultNetwork = fixed.NetworkLabel, fixed.DefaultNetwork

// SubnetsAnnotation on a Cluster, with the value "true", states that all agents of its Pod network can tunnel, so it takes Hosts of any subnet.
const SubnetsAnnotation = "slipway.dev/several-subnets"

// summaryBits is the length of a route such as 10.0.0.0/8, which covers mostly unused addresses, as a default route does.
const summaryBits = 8

// NodeAddress returns a host's address with the length of its network's prefix; invalid if it is unknown.
func NodeAddress(system hostsv1.HostSystem) netip.Prefix {
	prefix, _ := netip.ParsePrefix(system.NodeAddress)
	return prefix
}

// Networks returns the networks in which a host is, or to which it has a route.
func Networks(system hostsv1.HostSystem) []netip.Prefix {
	return append(addresses(system), prefixes(system.Routes)...)
}

func addresses(system hostsv1.HostSystem) []netip.Prefix {
	return prefixes(append([]string{system.NodeAddress}, system.OtherAddresses...))
}

func prefixes(texts []string) (valid []netip.Prefix) {
	for _, text := range texts {
		if prefix, err := netip.ParsePrefix(text); err == nil {
			valid = append(valid, prefix)
		}
	}
	return valid
}

// addressNear returns a host's address in the network of another address; invalid if it has none.
func addressNear(system hostsv1.HostSystem, other netip.Addr) netip.Prefix {
	for _, own := range addresses(system) {
		if own.Contains(other) {
			return own
		}
	}
	return netip.Prefix{}
}

// privateToward returns the private address by which a host with a public one reaches another private address; invalid if it has none.
// Some providers give it as a /32, with a route through their gateway to the rest of its network.
func privateToward(system hostsv1.HostSystem, other netip.Addr) netip.Prefix {
	if !other.IsPrivate() || NodeAddress(system).Addr().IsPrivate() {
		return netip.Prefix{}
	}
	for _, own := range prefixes(system.OtherAddresses) {
		joins := func(route netip.Prefix) bool { return route.Contains(own.Addr()) && route.Contains(other) }
		if own.Addr().IsPrivate() && (joins(own) || own.IsSingleIP() && slices.ContainsFunc(prefixes(system.Routes), joins)) {
			return own
		}
	}
	return netip.Prefix{}
}

// checkPrivateNetwork warns of a public address where the Hosts seem to share a private network. Only the user knows whether they do.
func (f *findings) checkPrivateNetwork(host *hostsv1.Host, system hostsv1.HostSystem, others []hostsv1.Host) {
	if host.Spec.NodeAddress != "" {
		return
	}
	var candidates []string
	for _, own := range prefixes(system.OtherAddresses) {
		// Bridges of virtual machines have the same address on all hosts.
		reaches := func(peer netip.Prefix) bool {
			return own.Addr() != peer.Addr() && privateToward(system, peer.Addr()) == own
		}
		if slices.ContainsFunc(others, func(other hostsv1.Host) bool {
			return other.Name != host.Name && slices.ContainsFunc(addresses(other.Status.System), reaches)
		}) {
			candidates = append(candidates, own.Addr().String())
		}
	}
	if len(candidates) == 0 {
		return
	}
	remedy := fmt.Sprintf("run slipway host add again with --node-address %s, or with the public address to keep that", candidates[0])
	if len(candidates) > 1 {
		remedy += "; the host also has " + strings.Join(candidates[1:], " and ") + ", which other Hosts may or may not reach"
	}
	f.warn(hostsv1.CheckNetwork, fmt.Sprintf("a node gets the public address %s, unless its cluster's endpoint or nodes are in the private network of %s",
		NodeAddress(system).Addr(), candidates[0]), remedy)
}

// address returns the address that the node on a Host has, or that the machine would choose.
func (n Need) address(host *hostsv1.Host) netip.Prefix {
	near := cmp.Or(n.network, n.endpoint)
	if claim := host.Spec.Claim; claim != nil {
		near, _ = netip.ParseAddr(claim.NodeAddress)
	}
	if host.Spec.NodeAddress != "" {
		return NodeAddress(host.Status.System)
	}
	return cmp.Or(addressNear(host.Status.System, near), privateToward(host.Status.System, near), NodeAddress(host.Status.System))
}

// Claim returns the claim of a machine for a Host.
func (n Need) Claim(host *hostsv1.Host, id, machine string) *hostsv1.HostClaim {
	claim := &hostsv1.HostClaim{ID: id, Machine: machine, Cluster: n.cluster, Phase: hostsv1.ClaimActive}
	if address := n.address(host); address.IsValid() && len(host.Status.System.OtherAddresses) > 0 {
		claim.NodeAddress = address.Addr().String()
	}
	return claim
}

// Among completes the requirements from the Hosts of the namespace. A load balancer can be anywhere, so the network of its cluster is
// that of most nodes. The first node takes the network with the most Hosts that fit.
func (n Need) Among(all []hostsv1.Host) Need {
	if joined := n.withNodes(all, ""); joined.network.IsValid() || !n.defaultNetwork {
		return joined
	}
	n.network = n.commonNetwork(all, func(host *hostsv1.Host) bool { return Free(host) && n.Mismatch(host) == "" })
	return n
}

// withNodes sets the network to that of the cluster's Hosts, apart from one.
func (n Need) withNodes(all []hostsv1.Host, except string) Need {
	if n.EndpointHost != "" {
		n.network = n.commonNetwork(all, func(host *hostsv1.Host) bool { return isAt(host, n.EndpointHost) })
	}
	if !n.network.IsValid() {
		n.network = n.commonNetwork(all, func(host *hostsv1.Host) bool { return host.Name != except && serves(host, n.cluster) })
	}
	return n
}

func serves(host *hostsv1.Host, cluster string) bool {
	claim := host.Spec.Claim
	return claim != nil && claim.Cluster == cluster && claim.Phase == hostsv1.ClaimActive
}

// commonNetwork returns the lowest address in the network that has most of some Hosts; invalid without any.
func (n Need) commonNetwork(all []hostsv1.Host, counts func(*hostsv1.Host) bool) netip.Addr {
	var found []netip.Prefix
	sizes := map[netip.Prefix]int{}
	for i := range all {
		if address := n.address(&all[i]); address.IsValid() && all[i].Spec.Site == n.site && counts(&all[i]) {
			found = append(found, address)
			sizes[address.Masked()]++
		}
	}
	if len(found) == 0 {
		return netip.Addr{}
	}
	return slices.MinFunc(found, func(a, b netip.Prefix) int {
		return cmp.Or(sizes[b.Masked()]-sizes[a.Masked()], a.Addr().Compare(b.Addr()))
	}).Addr()
}

// Recheck returns why the network of a Host that was just claimed does not fit, in words that follow its name; empty if it does. Its
// routes may be newer than its status, and another machine may have chosen another network at the same time.
func (n Need) Recheck(host hostsv1.Host, facts Facts, all []hostsv1.Host) string {
	if n.encrypts && slices.Contains(facts.MissingModules, wireGuardModule) {
		return withoutWireGuard
	}
	host.Status.System = facts.System
	return n.withNodes(all, host.Name).networkMismatch(&host)
}

// OutsideEndpoint reports whether a Host has no address in the network of the virtual IP.
func (n Need) OutsideEndpoint(host *hostsv1.Host) bool {
	return n.VirtualIP.IsValid() && !addressNear(host.Status.System, n.VirtualIP).IsValid()
}

func (n Need) networkMismatch(host *hostsv1.Host) string {
	own := n.address(host)
	outside := own.IsValid() && n.network.IsValid() && !own.Contains(n.network)
	remedy := "give it an address there; slipway host add --node-address selects one of several"
	if other := addressNear(host.Status.System, n.network); other.IsValid() {
		remedy = "run slipway host add again with --node-address " + other.Addr().String()
	}
	switch overlap := slices.IndexFunc(n.Ranges, own.Overlaps); {
	case overlap >= 0:
		return fmt.Sprintf("in a network that overlaps the Cluster's range %s", n.Ranges[overlap])
	case n.VirtualIP.IsValid() && own.Addr() == n.VirtualIP:
		return fmt.Sprintf("at the address of the virtual IP %s", n.VirtualIP)
	case n.VirtualIP.IsValid() && outside:
		return fmt.Sprintf("not in the network of the virtual IP %s (%s)", n.VirtualIP, remedy)
	case n.oneNetwork && outside:
		return fmt.Sprintf("not in the subnet of %s, which the default Pod network needs without its tunnel "+
			"(%s; or enable that as docs/guides/update-slipway.md describes)",
			n.network, remedy)
	case n.acceptsRoutes(host):
		return ""
	}
	for _, route := range Networks(host.Status.System) {
		for _, block := range n.Ranges {
			if route.Overlaps(block) && (route.Bits() > summaryBits || route.Bits() >= block.Bits()) {
				return fmt.Sprintf("with a route to %s, which the Cluster's range %s would hide (use another range, remove the route, "+
					"or run slipway host add again with --ignore-check Routes)", route.Masked(), block)
			}
		}
	}
	return ""
}

// AtSite returns the Hosts among which an address means the same.
func AtSite(all []hostsv1.Host, site string) []hostsv1.Host {
	return slices.DeleteFunc(slices.Clone(all), func(host hostsv1.Host) bool { return host.Spec.Site != site })
}

// Serving returns the Hosts that machines of a cluster use.
func Serving(all []hostsv1.Host, cluster string) []hostsv1.Host {
	return slices.DeleteFunc(slices.Clone(all), func(host hostsv1.Host) bool { return !serves(&host, cluster) })
}

// ThroughSSH reports whether the API of a cluster is reached through its Hosts.
func ThroughSSH(all []hostsv1.Host, cluster string) bool {
	return slices.ContainsFunc(all, func(host hostsv1.Host) bool { return serves(&host, cluster) && host.Spec.Jump != nil })
}
