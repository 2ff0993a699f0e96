// SPDX-License-Identifier: Apache-2.0

package protocol

import (
	"crypto/sha256"
	"fmt"
	"net/netip"
)

const (
	// FirewallFolder exists while Slipway has rules on a host.
	FirewallFolder = "/var/lib/slipway/host/firewall"
	// FirewallApplied has the Digest of the rules in effect, or another word after a failure. Its further lines are their Nodes.
	FirewallApplied = FirewallFolder + "/applied"
	FirewallUnit    = "slipway-firewall.service"
)

// Firewall is the input of "firewall apply".
type Firewall struct {
	Nodes []netip.Addr
	Pods  []netip.Prefix
	// API is the port that everybody may use; zero on a worker.
	API uint16
	// Open adds rules to ufw or firewalld. Close drops the packets of others in a table of its own.
	Open, Close bool
}

// Digest identifies the rules.
func (f Firewall) Digest() string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, f, InternalPorts)))
}

// Ports is a range of ports that the nodes of a cluster need among themselves.
type Ports struct {
	Protocol    string
	First, Last uint16
	ForPods     bool
}

// InternalPorts are in the order in which ufw prints them.
var InternalPorts = []Ports{
	{"tcp", 2379, 2380, false},   // etcd
	{"tcp", 7947, 7947, false},   // the members of the load balancer
	{"tcp", 10250, 10250, true},  // the kubelet, which the metrics server asks
	{"tcp", 10280, 10287, false}, // moves of volumes
	{"udp", 7947, 7947, false},
	{"udp", 8483, 8483, false},  // the tunnel
	{"udp", 10283, 10283, true}, // its probes
}

// Text joins the ends of the range.
func (p Ports) Text(separator string) string {
	if p.First == p.Last {
		return fmt.Sprint(p.First)
	}
	return fmt.Sprint(p.First, separator, p.Last)
}
