// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

const (
	// mostPeers is enough to see on which side a fault is, and keeps the work linear in the number of Hosts.
	mostPeers = 2
)

// PortTrial is an attempt to connect to ports on which a host was listening.
type PortTrial struct {
	// From is the name of a Host; empty for the management cluster or the jump host.
	From   string
	Closed []int
	// Reached is true if any connection succeeded, if only that to sshd.
	Reached   bool
	ClosedUDP []int
}

// Peers returns the Hosts from which the ports of one are tried: the next ones in its network that answer, and for a node only Hosts of
// its cluster. alone is true if there are none, not even silent ones. all is sorted by name.
func Peers(host *hostsv1.Host, system hostsv1.HostSystem, all []hostsv1.Host) (peers []hostsv1.Host, alone bool) {
	own, alone := NodeAddress(system), true
	start := max(0, slices.IndexFunc(all, func(other hostsv1.Host) bool { return other.Name > host.Name }))
	for i := 0; i < len(all) && len(peers) < mostPeers; i++ {
		other := &all[(start+i)%len(all)]
		address := NodeAddress(other.Status.System).Addr()
		// Behind another jump host, the same addresses can be another network.
		related := own.Contains(address) && jumpAddress(other) == jumpAddress(host) && other.Spec.Site == host.Spec.Site
		if claim := host.Spec.Claim; claim != nil {
			related = serves(other, claim.Cluster)
		}
		if !related || other.Name == host.Name || address == own.Addr() {
			continue
		}
		alone = false
		if conditions.HasStatus(other.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionTrue) {
			peers = append(peers, *other)
		}
	}
	return peers, alone
}

func jumpAddress(host *hostsv1.Host) string {
	if host.Spec.Jump == nil {
		return ""
	}
	return host.Spec.Jump.Address
}

// HasFirewall reports whether a Host is known to filter traffic, which may include the answers to its own connections.
func HasFirewall(host *hostsv1.Host) bool {
	return slices.ContainsFunc(host.Status.Findings, func(finding hostsv1.Finding) bool {
		return finding.Check == hostsv1.CheckFirewall && finding.Cause != hostsv1.CauseNoRoute
	})
}

// CheckPorts returns the findings of the trials. A failure is only a warning if another Host can connect, or if the way was not that of
// nodes. From outside, only the API server of the only Host must be reachable: one of several may become a worker.
func CheckPorts(host *hostsv1.Host, facts Facts, others []hostsv1.Host) []hostsv1.Finding {
	f := &findings{ignored: host.Spec.IgnoreChecks}
	works := slices.ContainsFunc(facts.Trials, func(trial PortTrial) bool { return len(trial.Closed) == 0 && len(trial.ClosedUDP) == 0 })
	address, remedy := NodeAddress(facts.System).Addr(), "allow all traffic among the hosts in their firewalls and in the network"
	if host.Spec.Claim == nil && len(facts.System.OtherAddresses) > 0 {
		remedy += ", or select another interface with slipway host add --node-address"
	}
	several := slices.ContainsFunc(others, func(other hostsv1.Host) bool { return other.Name != host.Name && other.Status.System.NodeAddress != "" })
	for _, trial := range facts.Trials {
		report, from := f.fail, "Host "+trial.From
		if trial.From == "" {
			from = "outside, on the way that SSH takes"
		}
		isLoneFreeHost := !several && host.Spec.Claim == nil && host.Spec.Jump == nil
		blocksAPIServer := isLoneFreeHost && slices.Contains(trial.Closed, 6443)
		if works || trial.From == "" && !blocksAPIServer {
			report = f.warn
		}
		ports, source := portsText(trial.Closed), NodeAddress(facts.System).Masked()
		if len(trial.ClosedUDP) > 0 {
			ports = strings.TrimSpace(ports + " UDP " + portsText(trial.ClosedUDP))
		}
		if at := slices.IndexFunc(others, func(other hostsv1.Host) bool { return other.Name == trial.From }); at >= 0 {
			source = NodeAddress(others[at].Status.System).Masked()
		}
		switch rules := missingInput(facts, trial, source); {
		case ports == "":
		case rules != "" && trial.From != "":
			report(hostsv1.CheckFirewall, fmt.Sprintf("a firewall blocks the ports %s of %s from %s", ports, address, from), rules)
		case trial.From == "":
			report(hostsv1.CheckFirewall, fmt.Sprintf("a firewall blocks the ports %s of %s from %s", ports, address, from),
				"open 6443 for the management cluster, and "+remedy)
		case trial.Reached:
			report(hostsv1.CheckFirewall, fmt.Sprintf("a firewall blocks the ports %s of %s from %s", ports, address, from), remedy)
		case !slices.ContainsFunc(others, func(other hostsv1.Host) bool { return other.Name == trial.From && HasFirewall(&other) }):
			report(hostsv1.CheckFirewall, fmt.Sprintf("no connection arrives from %s at %s", from, address), "correct the routes of both hosts, and "+remedy)
			f.list[len(f.list)-1].Cause = hostsv1.CauseNoRoute
		}
	}
	return f.list
}
