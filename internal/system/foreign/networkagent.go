// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"regexp"
	"strings"
)

// The agent of the Pod network is in the images of nodes, and keeps its version through updates of Slipway. So its words are an interface.

// The faults that the agent's checks report.
const (
	ChainDrops    = "ChainDrops"
	RouteDiscards = "RouteDiscards"
	ForwardingOff = "ForwardingOff"
	NoPeerAnswers = "NoPeerAnswers"
	PodsCutOff    = "PodsCutOff"
	ServicesFail  = "ServicesFail"
	DNSDenied     = "DNSDenied"
	DNSUnresolved = "DNSUnresolved"
	DNSFails      = "DNSFails"
)

// agentReports has the special cases first. A report comes from the workload cluster, so the groups match only plain names.
var agentReports = []struct {
	fault   string
	pattern *regexp.Regexp
}{
	{ChainDrops, regexp.MustCompile(`^Pods are cut off: the nftables chain (\w+ [-\w]+ [-\w]+) has`)},
	{RouteDiscards, regexp.MustCompile(`^Pods are cut off: the route ([0-9a-f.:]+/\d+) `)},
	{ForwardingOff, regexp.MustCompile(`^Pods are cut off: the sysctl net\.ipv6\.conf\.all\.forwarding `)},
	{NoPeerAnswers, regexp.MustCompile(`^Pods are cut off: no other node answers on UDP port (\d+):`)},
	{PodsCutOff, regexp.MustCompile(`^Pods are cut off: `)},
	{ServicesFail, regexp.MustCompile(`^Services fail: `)},
	{DNSDenied, regexp.MustCompile(`^DNS fails: NetworkPolicy `)},
	{DNSUnresolved, regexp.MustCompile(`^DNS fails: .* no longer resolves `)},
	{DNSFails, regexp.MustCompile(`^DNS fails: `)},
}

// AgentReport classifies the answer to the agent's readiness probe. The fault is empty for a problem of the agent itself. The obstacle is
// the family, table and name of the chain for ChainDrops, the destination for RouteDiscards, and the port for NoPeerAnswers.
func AgentReport(answer string) (fault, obstacle string) {
	for _, report := range agentReports {
		if found := report.pattern.FindStringSubmatch(answer); found != nil {
			return report.fault, strings.Join(found[1:], "")
		}
	}
	return "", ""
}

// AgentWaitsForOthers reports whether the problem that an agent publishes for its encryption is none of its own.
func AgentWaitsForOthers(problem string) bool { return problem == "it waits for the other nodes" }
