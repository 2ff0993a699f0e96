// SPDX-License-Identifier: Apache-2.0

package host

import (
	"net/netip"

	"k8s.io/apimachinery/pkg/util/sets"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// rulesAreDue reports whether a host lacks the rules for its cluster. A node that has joined without any gets them only on request.
func rulesAreDue(s Snapshot) bool {
	facts := s.Inspection.Facts
	if s.Cluster == nil || s.Cluster.DeletionTimestamp != nil || !hasClaim(s) || facts.Stopped {
		return false
	}
	paused, _ := lifecycle.Paused(s.Cluster, s.Host)
	switch {
	case paused:
		return false
	case facts.Admitted != nil:
		return facts.RulesDigest != rules(s).Digest()
	case addons.Encrypts(s.Cluster):
		return true
	case addons.ServesNodeAddresses(s.Cluster) && !(facts.Joined && opensFirewall(s)): // the user's own rules may admit fewer clients to the API
		return true
	case facts.Joined:
		return hosts.ClosesPorts(s.Cluster) && (s.Nodes != nil || facts.System.Firewall != "")
	}
	return hosts.ClosesPorts(s.Cluster) || opensFirewall(s)
}

// opensFirewall reports whether the rules for a host would change its ufw or firewalld.
func opensFirewall(s Snapshot) bool {
	return s.Inspection.Facts.System.Firewall != "" && hosts.MayOpen(s.Host)
}

// rules drop an address only if neither a Host of the cluster nor, provably, one of its Nodes has it.
func rules(s Snapshot) protocol.Firewall {
	facts := s.Inspection.Facts
	wanted := protocol.Firewall{Pods: hosts.PodRanges(s.Cluster), Open: hosts.MayOpen(s.Host), Close: hosts.ClosesPorts(s.Cluster)}
	wanted.Encrypt, wanted.NodeAddresses = addons.Encrypts(s.Cluster), addons.ServesNodeAddresses(s.Cluster)
	if _, controlPlane := s.Machine.Labels[clusterv1.MachineControlPlaneLabel]; controlPlane {
		wanted.API = uint16(hosts.APIServerPort(s.Cluster))
	}
	texts := append([]string{hosts.NodeAddress(facts.System).Addr().String()}, s.Nodes...)
	if s.Nodes == nil {
		texts = append(texts, facts.Admitted...)
	}
	for _, host := range hosts.Serving(s.Others, s.Cluster.Name) {
		texts = append(texts, hosts.NodeAddress(host.Status.System).Addr().String())
	}
	for _, text := range sets.List(sets.New(texts...)) {
		if address, _ := netip.ParseAddr(text); address.Is4() {
			wanted.Nodes = append(wanted.Nodes, address)
		}
	}
	// After a move or a restore, Hosts may be missing, whose nodes would be cut off. So a running node first closes when the Nodes are known.
	open := wanted
	open.Close = false
	if s.Nodes == nil && facts.Joined && (facts.Admitted == nil || facts.RulesDigest == open.Digest()) {
		return open
	}
	return wanted
}

// portsAreClosed keeps the last answer while the host has the rules for other nodes, because it reports only their digest.
func portsAreClosed(s Snapshot) bool {
	facts := s.Inspection.Facts
	switch {
	case s.Inspection.Problem == nil && facts.Admitted == nil:
		return false
	case s.Inspection.Problem == nil && s.Cluster != nil && s.Machine != nil && facts.RulesDigest == rules(s).Digest():
		return rules(s).Close
	}
	return s.Host.Status.InternalPortsClosed
}

// trafficFindings are about firewalls, on the host and in the network.
func trafficFindings(s Snapshot) []hostsv1.Finding {
	var pods []netip.Prefix
	if s.Cluster != nil {
		pods = hosts.PodRanges(s.Cluster)
	}
	found := append(hosts.CheckPorts(s.Host, s.Inspection.Facts, s.Others), hosts.CheckPodRules(s.Host, s.Inspection.Facts, pods)...)
	// The source ranges of Services work without that range.
	needsRange := s.Cluster != nil && (hosts.ClosesPorts(s.Cluster) || addons.Encrypts(s.Cluster) || opensFirewall(s))
	if needsRange && pods == nil && s.Inspection.Facts.Admitted != nil && hosts.MayOpen(s.Host) {
		found = append(found, hostsv1.Finding{Check: hostsv1.CheckFirewall, Severity: hostsv1.SeverityError,
			Message: "the firewall's rules need the range of Pods", Remedy: "set spec.clusterNetwork.pods of the Cluster"})
	}
	if s.LastFailure.OfOperation(operations.SetAPIServers{}) {
		found = append(found, hostsv1.Finding{Check: hostsv1.CheckNetwork, Severity: hostsv1.SeverityError,
			Message: "the endpoint's name cannot be led to the API servers: " + s.LastFailure.Message, Remedy: "correct that on the host"})
	}
	if s.LastFailure.OfOperation(operations.SetFirewall{}) {
		found = append(found, hostsv1.Finding{Check: hostsv1.CheckFirewall, Cause: hostsv1.CauseRulesNotWritten, Severity: hostsv1.SeverityError,
			Message: "the rules for the cluster cannot be written: " + s.LastFailure.Message, Remedy: "correct that on the host"})
	}
	return found
}
