// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"os"
	"strings"
	"testing"
)

func TestAgentReports(t *testing.T) {
	for answer, want := range map[string][2]string{
		"Pods are cut off: the nftables chain ip filter FORWARD has the policy drop":        {ChainDrops, "ip filter FORWARD"},
		"Pods are cut off: the nftables chain ip a;b $(c) has the policy drop":              {PodsCutOff},
		"Pods are cut off: the route fd00:1::/64 of another program discards their packets": {RouteDiscards, "fd00:1::/64"},
		"Pods are cut off: the sysctl net.ipv6.conf.all.forwarding is 0":                    {ForwardingOff},
		"Pods are cut off: no other node answers on UDP port 8484: allow it":                {NoPeerAnswers, "8484"},
		"Services fail: kube-proxy hangs, so they do not follow their Pods":                 {ServicesFail},
		"DNS fails: NetworkPolicy kube-system/deny admits no queries":                       {DNSDenied},
		"DNS fails: the Service kube-dns at 10.96.0.10 no longer resolves kubernetes":       {DNSUnresolved},
		"DNS fails: the Service kube-dns at 10.96.0.10 does not answer":                     {DNSFails},
		"this node has no pod CIDR yet":                                                     {},
	} {
		if fault, obstacle := AgentReport(answer); [2]string{fault, obstacle} != want {
			t.Errorf("%s: got %q, %q", answer, fault, obstacle)
		}
	}
}

// The agent is a module of its own. If its words change, the earlier ones have to stay recognized.
func TestAgentHasTheseWords(t *testing.T) {
	for file, words := range map[string][]string{
		"checks.go": {
			`servicesFail, dnsFails, podsCutOff = "Services fail: ", "DNS fails: ", "Pods are cut off: "`, "podsCutOff + r.obstacle",
			`"%sNetworkPolicy kube-system/%s admits no queries", dnsFails`, `"%sthe Service kube-dns at %s %s", dnsFails`,
		},
		"checks_requests.go": {`"no longer resolves %s"`},
		"checks_rules.go":    {`"the nftables chain %s %s %s has `, `"%sthe route %s of another program discards their packets", podsCutOff`},
		"reach.go":           {`"%sno other node answers on UDP port %d: `, `reasonNoPeerAnswers = "PeerAnswers", "NoPeerAnswers"`},
		"repair.go":          {`podsCutOff + "the sysctl net.ipv6.conf.all.forwarding is 0"`},
		"encryption.go":      {`waitsForOthers = "it waits for the other nodes"`},
	} {
		source, err := os.ReadFile("../../podnetwork/" + file)
		for _, want := range words {
			if !strings.Contains(string(source), want) {
				t.Errorf("%s lacks %s: %v", file, want, err)
			}
		}
	}
}
