// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// ClosesPorts reports whether only the nodes of a Cluster may reach its internal ports.
func ClosesPorts(cluster *clusterv1.Cluster) bool {
	return effective.Of(cluster).CloseInternalPorts.Value
}

// NeedsRules reports whether also the Hosts without a firewall get rules.
func NeedsRules(cluster *clusterv1.Cluster) bool {
	return ClosesPorts(cluster) || addons.Encrypts(cluster) || addons.ServesNodeAddresses(cluster)
}

// MayOpen reports whether Slipway may write to the firewall of a Host.
func MayOpen(host *hostsv1.Host) bool {
	return !slices.Contains(host.Spec.IgnoreChecks, hostsv1.CheckFirewall)
}

// PodRanges returns the IPv4 ranges of Pods.
func PodRanges(cluster *clusterv1.Cluster) (ranges []netip.Prefix) {
	for _, block := range prefixes(fixed.Network(cluster).Pods.CIDRBlocks) {
		if block.Addr().Is4() {
			ranges = append(ranges, block.Masked())
		}
	}
	return ranges
}

// NotAdmitting names a Host whose rules the new node on another has to wait for; empty if there is none. A Host that cannot get them holds no
// other, which may be its successor.
func NotAdmitting(cluster *clusterv1.Cluster, own *hostsv1.Host, all []hostsv1.Host) (name string) {
	lacks := func(host *hostsv1.Host) bool {
		return !slices.Contains(host.Status.AdmittedNodes, NodeAddress(own.Status.System).Addr().String())
	}
	if (NeedsRules(cluster) || own.Status.System.Firewall != "" && MayOpen(own)) && lacks(own) {
		return own.Name
	}
	for _, host := range Serving(all, cluster.Name) {
		if len(host.Status.AdmittedNodes) > 0 && lacks(&host) && canGetRules(&host) {
			name = max(name, host.Name)
		}
	}
	return name
}

// canGetRules reports whether the controller can bring the firewall rules of a Host up to date.
func canGetRules(host *hostsv1.Host) bool {
	paused := metav1.HasAnnotation(host.ObjectMeta, clusterv1.PausedAnnotation)
	reachable := conditions.HasStatus(host.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionTrue)
	return !paused && reachable && !slices.ContainsFunc(host.Status.Findings, keepsOldRules)
}

func keepsOldRules(finding hostsv1.Finding) bool {
	return finding.Check == hostsv1.CheckClaim || finding.Cause == hostsv1.CauseRulesNotWritten
}

// Chain refuses the packets for which it has no rule.
type Chain struct {
	// Table has the family and the name; it is empty for iptables.
	Table, Name string
	Forward     bool
	// From and To are the ranges that it accepts without further conditions.
	From, To []netip.Prefix
}

// allow returns the command that accepts packets from or to a range. Without a protocol, it is for all.
func (c Chain) allow(direction string, block netip.Prefix, protocol, ports string) string {
	command, match, verdict := fmt.Sprintf("nft insert rule %s %s ip %saddr %s", c.Table, c.Name, direction, block), " %s dport '{%s}'", " accept"
	if c.Table == "" {
		command, match, verdict = fmt.Sprintf("iptables -I %s -%s %s", c.Name, direction, block), " -p %s -m multiport --dports %s", " -j ACCEPT"
		ports = strings.ReplaceAll(ports, "-", ":")
	}
	if protocol != "" {
		command += fmt.Sprintf(match, protocol, ports)
	}
	return command + verdict
}

func runAndSave(commands []string) string {
	return `run "` + strings.Join(commands, "; ") + `" on the host, and save these rules`
}

// missingInput returns the remedy for closed ports; empty if the host has no chain that explains them.
func missingInput(facts Facts, trial PortTrial, source netip.Prefix) string {
	var commands []string
	for _, chain := range facts.Chains {
		for i, ports := range [][]int{trial.Closed, trial.ClosedUDP} {
			if text := strings.NewReplacer(" ", ",", "10280", "10280-10287").Replace(portsText(ports)); text != "" && !chain.Forward {
				commands = append(commands, chain.allow("s", source, []string{"tcp", "udp"}[i], text))
			}
		}
	}
	if commands == nil {
		return ""
	}
	return runAndSave(commands)
}

func portsText(ports []int) string { return strings.Trim(fmt.Sprint(ports), "[]") }

// CheckPodRules reads the rules for Pods, whose traffic cannot be tried before they exist. Without their ranges, any range counts.
func CheckPodRules(host *hostsv1.Host, facts Facts, pods []netip.Prefix) []hostsv1.Finding {
	f := &findings{ignored: host.Spec.IgnoreChecks}
	block := append(slices.Clone(pods), netip.MustParsePrefix("10.244.0.0/16"))[0]
	covers := func(accepted netip.Prefix) bool {
		return len(pods) == 0 || accepted.Contains(block.Addr()) && accepted.Bits() <= block.Bits()
	}
	var commands []string
	for _, chain := range facts.Chains {
		if !slices.ContainsFunc(chain.From, covers) {
			commands = append(commands, chain.allow("s", block, "", ""))
		}
		if chain.Forward && !slices.ContainsFunc(chain.To, covers) {
			commands = append(commands, chain.allow("d", block, "", ""))
		}
	}
	if commands != nil {
		f.fail(hostsv1.CheckFirewall, "a firewall has no rules for the range of Pods", runAndSave(commands))
	}
	return f.list
}

func (f *findings) checkFirewall(facts Facts) {
	if len(facts.Firewalls) > 0 {
		f.fail(hostsv1.CheckFirewall, "a firewall runs, which may drop the traffic of nodes and Pods: "+strings.Join(facts.Firewalls, ", "),
			"allow all outgoing traffic")
	}
	if facts.System.Firewall != "" && facts.Installed && facts.Joined && facts.Admitted == nil {
		f.fail(hostsv1.CheckFirewall, facts.System.Firewall+" runs without Slipway's rules for this node",
			"set "+effective.ClosePorts+" in ClusterSettings to get them")
	}
}
