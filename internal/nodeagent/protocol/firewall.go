// SPDX-License-Identifier: Apache-2.0

package protocol

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/netip"
	"slices"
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
	// Encrypt adds the ports of an encrypted Pod network, and keeps packets for Pods from the default route.
	Encrypt bool `json:",omitempty"`
	// NodeAddresses makes the host enforce the source ranges of Services of the type LoadBalancer.
	NodeAddresses bool `json:",omitempty"`
}

// Digest identifies the rules. Encrypt and NodeAddresses show only if they are true, so that other clusters keep their digests.
func (f Firewall) Digest() string {
	text := fmt.Appendf(nil, "{%v %v %v %v %v} %v", f.Nodes, f.Pods, f.API, f.Open, f.Close, f.Ports())
	if f.NodeAddresses {
		text = append(text, " node addresses"...)
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// Ports returns the internal ports of the cluster, in the order in which ufw prints them.
func (f Firewall) Ports() []Ports {
	ports := slices.Clone(InternalPorts)
	if f.Encrypt {
		ports = append(ports, EncryptionPorts...)
		slices.SortFunc(ports, func(a, b Ports) int {
			return cmp.Or(cmp.Compare(a.Protocol, b.Protocol), cmp.Compare(a.First, b.First))
		})
	}
	return ports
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

// EncryptionPorts are internal too in a cluster that encrypts. Its hosts usually have public addresses, so they include the harmless ones.
var EncryptionPorts = []Ports{
	{"tcp", 10256, 10256, true},  // the health of kube-proxy
	{"tcp", 17473, 17473, false}, // the health of MetalLB's speaker
	{"udp", 8484, 8484, false},   // WireGuard
}

// Text joins the ends of the range.
func (p Ports) Text(separator string) string {
	if p.First == p.Last {
		return fmt.Sprint(p.First)
	}
	return fmt.Sprint(p.First, separator, p.Last)
}
