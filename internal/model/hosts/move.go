// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// CauseAddressChanging lasts until the Node reports the new address of its host.
	CauseAddressChanging hostsv1.FindingCause = "AddressChanging"
	// CauseAddressLost means that a person has to choose the node's address.
	CauseAddressLost hostsv1.FindingCause = "AddressLost"
)

// sharedRange is neither private nor public. VPNs use it, and their devices come up later than the host's own link.
var sharedRange = netip.MustParsePrefix("100.64.0.0/10")

// Move has the facts about a new address of a node.
type Move struct {
	// Begun is true from the agent's first change until the Node reports the address.
	Begun bool
	// The others are set while the host lacks the node's address. Reached is the address at which SSH arrives, and Chosen the one in the
	// Host's spec; each has the length of its network's prefix, and is invalid unless an interface has it.
	Reached, Chosen netip.Prefix
	// VirtualIP is the endpoint that the host may hold.
	VirtualIP netip.Addr
}

// NextAddress returns the address that a node is to take; invalid if there is none. A node keeps its address while the host has it.
func NextAddress(host *hostsv1.Host, facts Facts) netip.Addr {
	switch next := successor(host, facts); {
	case !facts.Joined:
	case !facts.AddressLost && facts.Move.Begun:
		return NodeAddress(facts.System).Addr()
	case facts.AddressLost && next.IsValid() && !leavesVirtualIP(facts, next):
		return next.Addr()
	}
	return netip.Addr{}
}

// successor never leads a node into another network of its host, because the interface of its own may only be down.
func successor(host *hostsv1.Host, facts Facts) netip.Prefix {
	lost, reached := NodeAddress(facts.System).Addr(), facts.Move.Reached
	if host.Spec.NodeAddress != "" || facts.Move.Chosen.IsValid() {
		return facts.Move.Chosen
	}
	entersVPN := sharedRange.Contains(reached.Addr()) && !sharedRange.Contains(lost) // the host may have got it after its node
	hadOneNetwork := (host.Spec.Claim == nil || host.Spec.Claim.NodeAddress == "") && !entersVPN
	isPublic := func(address netip.Addr) bool { return !address.IsPrivate() && !sharedRange.Contains(address) }
	bothPublic := isPublic(lost) && isPublic(reached.Addr())
	if reached.Addr() != facts.Move.VirtualIP && (hadOneNetwork || bothPublic || reached.Contains(lost)) {
		return reached
	}
	return netip.Prefix{}
}

func leavesVirtualIP(facts Facts, next netip.Prefix) bool {
	return next.IsValid() && facts.Move.VirtualIP.IsValid() && !next.Contains(facts.Move.VirtualIP)
}

func (f *findings) checkAddress(host *hostsv1.Host, facts Facts) {
	finding := hostsv1.Finding{Check: hostsv1.CheckNetwork, Cause: CauseAddressLost, Severity: hostsv1.SeverityError,
		Message: fmt.Sprintf("no interface has the Node's address %s any more", NodeAddress(facts.System).Addr()),
		Remedy:  "give the host that address again, permanently"}
	switch next := NextAddress(host, facts); {
	case next.IsValid():
		finding.Cause, finding.Message = CauseAddressChanging, fmt.Sprintf("the node is taking the new address %s, and keeps its data", next)
		finding.Remedy = "wait; if other servers of the cluster have new addresses too, add them with slipway host add"
	case !facts.AddressLost:
		return
	case leavesVirtualIP(facts, successor(host, facts)):
		finding.Remedy += fmt.Sprintf(", or another in the subnet of the virtual IP %s, and name that with: %s --node-address ADDRESS",
			facts.Move.VirtualIP, AddCommand(host, host.Spec.Address))
	case facts.Joined:
		finding.Remedy += ", or name its new one with: " + AddCommand(host, host.Spec.Address) + " --node-address ADDRESS"
	}
	f.list = append(f.list, finding)
}

// HasCause reports whether a Host has a finding with a cause.
func HasCause(host *hostsv1.Host, cause hostsv1.FindingCause) bool {
	return slices.ContainsFunc(host.Status.Findings, func(finding hostsv1.Finding) bool { return finding.Cause == cause })
}

// AddCommand returns the command that updates a Host, whose server is at an address.
func AddCommand(host *hostsv1.Host, address string) string {
	destination := net.JoinHostPort(address, fmt.Sprint(cmp.Or(host.Spec.Port, 22)))
	if !strings.Contains(address, ":") {
		destination = strings.TrimSuffix(destination, ":22")
	}
	return shell.Command("slipway host add %s --name %s%s", cmp.Or(host.Spec.User, "root")+"@"+destination, host.Name, namespaceFlag(host))
}

func namespaceFlag(host *hostsv1.Host) shell.Words {
	if host.Namespace == metav1.NamespaceDefault {
		return ""
	}
	return shell.Words(shell.Command(" -n %s", host.Namespace))
}

// TwinFinding is for a second Host of a server that runs the node of its first one.
func TwinFinding(host, first *hostsv1.Host) hostsv1.Finding {
	remove := shell.Command("slipway host remove %s%s", host.Name, namespaceFlag(host))
	if first.Namespace != host.Namespace { // its users may not read the names there
		return hostsv1.Finding{Check: hostsv1.CheckIdentity, Severity: hostsv1.SeverityError,
			Message: "the server runs the node of a Host in another namespace", Remedy: "run " + remove + ", and add the address in that namespace"}
	}
	return hostsv1.Finding{Check: hostsv1.CheckIdentity, Severity: hostsv1.SeverityError,
		Message: fmt.Sprintf("the server runs the node of Host %s, which has the address %s", first.Name, first.Spec.Address),
		Remedy:  fmt.Sprintf("run %s, and if the server has moved here: %s", remove, AddCommand(first, host.Spec.Address))}
}

// UnlessAtEndpoint returns the servers to which an endpoint has to be led. One of the type Host needs that only after its Host has moved.
func UnlessAtEndpoint(spec hostsv1.HostClusterSpec, servers []hostsv1.APIServer, all []hostsv1.Host) []hostsv1.APIServer {
	if spec.EndpointType != hostsv1.EndpointHost {
		return servers
	}
	endpoint, _ := netip.ParseAddr(spec.ControlPlaneEndpoint.Host)
	for _, host := range all {
		at := slices.IndexFunc(servers, func(server hostsv1.APIServer) bool { return server.Host == host.Name })
		if at < 0 {
			continue
		}
		// A Host that is reached by a name, or through a jump host, does not show its public address.
		behindNAT := !endpoint.IsPrivate() && NodeAddress(host.Status.System).Addr().IsPrivate() && servers[at].Address != host.Spec.Address
		if !endpoint.Is4() || isAt(&host, endpoint.String()) || behindNAT {
			return nil
		}
	}
	return servers
}
