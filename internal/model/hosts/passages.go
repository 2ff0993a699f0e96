// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// PortsClosedReason: the network between a Host and the nodes of its cluster drops a port that they need.
const PortsClosedReason = "PortsClosed"

// The ports of Slipway's Pod network.
const (
	DefaultTunnelPort         = 8483
	wireGuardPort, probesPort = 8484, 10283
)

// PodNetwork has the settings that decide on the UDP ports of a cluster. The zero value needs none that Slipway knows.
type PodNetwork struct {
	Encrypts bool
	// TunnelPort is 0 without a tunnel. TunnelAlways is true if neighbors use it too.
	TunnelPort   int
	TunnelAlways bool
}

// Side is one of the two Hosts of a trial.
type Side struct {
	Host    string
	Address netip.Prefix
	// APIPort is 0 for a worker. Etcd is true for a control plane with a member.
	APIPort int
	Etcd    bool
}

// Passage is a port in one direction between a Host that joins and a node.
type Passage struct {
	// Protocol is tcp or udp.
	Protocol string
	Port     int
	// Inbound is true for the direction to the Host that joins.
	Inbound bool
	Use     string
}

// Mirrored reports whether both nodes send from this port too. A stateful firewall then takes the packets of each for answers, without any rule.
func (p Passage) Mirrored() bool {
	return p.Protocol == "udp" && (p.Port == wireGuardPort || p.Port == probesPort)
}

// JoinTrial has the passages that were tried between two Hosts, and those on which no packet has arrived.
type JoinTrial struct {
	Own, Peer     Side
	Tried, Closed []Passage
}

// NewJoinTrial returns the trial of all that the two Hosts need.
func NewJoinTrial(network PodNetwork, own, peer Side) JoinTrial {
	t := JoinTrial{Own: own, Peer: peer}
	for _, inbound := range []bool{true, false} {
		from, to := own, peer
		if inbound {
			from, to = peer, own
		}
		add := func(needed bool, protocol string, port int, use string) {
			if needed {
				t.Tried = append(t.Tried, Passage{protocol, port, inbound, use})
			}
		}
		tunnels, neighbors := !network.Encrypts && network.TunnelPort != 0, own.Address.Contains(peer.Address.Addr()) && peer.Address.Contains(own.Address.Addr())
		add(network.Encrypts, "udp", wireGuardPort, "WireGuard")
		add(tunnels, "udp", network.TunnelPort, "the tunnel")
		add(tunnels && neighbors && !network.TunnelAlways, "udp", probesPort, "the probes")
		add(to.APIPort != 0, "tcp", to.APIPort, "the API")
		add(from.APIPort != 0, "tcp", 10250, "the kubelet")
		add(own.Etcd && peer.Etcd, "tcp", 2379, "etcd")
		add(own.Etcd && peer.Etcd, "tcp", 2380, "etcd")
	}
	return t
}

// harmful leaves out UDP if neighbors have one of their two ways: the direct route, for which the probes stand, or the tunnel.
func (t JoinTrial) harmful() []Passage {
	isProbes := func(p Passage) bool { return p.Protocol == "udp" && p.Port == probesPort }
	isOtherUDP := func(p Passage) bool { return p.Protocol == "udp" && !isProbes(p) }
	hasWay := slices.ContainsFunc(t.Tried, isProbes) && !(slices.ContainsFunc(t.Closed, isProbes) && slices.ContainsFunc(t.Closed, isOtherUDP))
	return slices.DeleteFunc(slices.Clone(t.Closed), func(p Passage) bool { return hasWay && p.Protocol == "udp" })
}

// ClosedPorts describes the passages that the first trial needs and finds closed; empty if there are none. A passage that works with
// another node does not count: the fault is then that of the first node, which the new one may be about to replace.
func ClosedPorts(trials []JoinTrial) string {
	if len(trials) == 0 {
		return ""
	}
	first, ports := trials[0], map[bool][]string{}
	for _, p := range first.harmful() {
		if !slices.ContainsFunc(trials, func(t JoinTrial) bool { return slices.Contains(t.Tried, p) && !slices.Contains(t.harmful(), p) }) {
			ports[p.Inbound] = append(ports[p.Inbound], fmt.Sprintf("%s port %d (%s)", strings.ToUpper(p.Protocol), p.Port, p.Use))
		}
	}
	var parts []string
	describe := func(ports []string, from, to Side) {
		if len(ports) > 0 {
			parts = append(parts, fmt.Sprintf("%s from Host %s (%s) to Host %s (%s)",
				strings.Join(ports, ", "), from.Host, from.Address.Addr(), to.Host, to.Address.Addr()))
		}
	}
	describe(ports[true], first.Peer, first.Own)
	describe(ports[false], first.Own, first.Peer)
	return strings.Join(parts, ", and ")
}
