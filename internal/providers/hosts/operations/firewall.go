// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// lastRules prints the chains for the input and forwarding of IPv4.
const lastRules = `nft --terse --stateless list ruleset | sed -nE '/^table (ip|inet) /,/^}/ { /^table|^\s*chain /p; /hook (input|forward) /,/^\s*}$/p }' |
  grep -v 'chain \(KUBE-\|cali-\|service-\|endpoint-\)' | sed 's/^/nftables=/'
{ iptables-legacy-save; command -v nft >/dev/null || iptables-save; } | sed -nE '/^(:|-A )(INPUT|FORWARD) / s/^/iptables=/p'
`

var (
	// refusesAll matches policies, and rules without a condition.
	refusesAll = regexp.MustCompile(`policy drop;|^((counter|log|prefix "[^"]*"|(level|flags|packets|bytes) \w+) )*(drop|reject|xt target "?REJECT)\b|` +
		`^(:\w+|-A \w+( -m comment --comment ("[^"]*"|\S+))? -j) (DROP|REJECT)\b`)
	acceptsRange = regexp.MustCompile(`(?m)^(?:ip |-A \w+ -)([sd])(?:addr)? ([.0-9]+/\d+) +(?:counter |-j )?(?:accept|ACCEPT)`)
	plainChain   = regexp.MustCompile(`^[-\w. ]+$`)
)

// SetFirewall gives a host the rules for its cluster.
type SetFirewall struct {
	On
	Rules protocol.Firewall
}

func (o SetFirewall) String() string {
	return fmt.Sprintf("admit %d nodes to the internal ports of Host %s", len(o.Rules.Nodes), o.Host)
}

func addFirewall(facts *hosts.Facts, r report) {
	facts.System.Firewall, facts.Joined = r.value("firewall"), r.has("configured")
	if facts.System.Firewall != "" && r.has("ufw-output") {
		facts.Firewalls = []string{"ufw denies outgoing traffic"}
	}
	if r.value("unit firewalld") == "active" {
		facts.System.Firewall = "firewalld"
	}
	if applied := r["admitted"]; len(applied) > 0 {
		facts.Admitted = applied[1:min(len(applied), 5000)]
		if r.value("unit "+protocol.FirewallUnit) == "active" {
			facts.RulesDigest = applied[0]
		}
	}
	for _, chain := range chainsOf(r) {
		// The chains of these two programs have their own names.
		ofProgram := facts.System.Firewall == "ufw" && chain.Table == "" || chain.Table == "inet firewalld"
		if !ofProgram && plainChain.MatchString(chain.Table+chain.Name) && len(facts.Chains) < mostItems {
			facts.Chains = append(facts.Chains, chain)
		}
	}
}

// chainsOf returns the chains that refuse all packets for which they have no rule.
func chainsOf(r report) (refusing []hosts.Chain) {
	var table, name string
	rules := map[[2]string][]string{}
	for _, line := range r["nftables"] {
		if rest, found := strings.CutPrefix(line, "table "); found {
			table, _, _ = strings.Cut(rest, " {")
		} else if rest, found := strings.CutPrefix(line, "chain "); found {
			name, _, _ = strings.Cut(rest, " {")
		} else {
			rules[[2]string{table, name}] = append(rules[[2]string{table, name}], line)
		}
	}
	for _, line := range r["iptables"] {
		name, _, _ = strings.Cut(strings.TrimLeft(line, ":-A "), " ")
		rules[[2]string{"", name}] = append(rules[[2]string{"", name}], line)
	}
	for key, lines := range rules {
		text := strings.Join(lines, "\n")
		chain := hosts.Chain{Table: key[0], Name: key[1], Forward: key[1] == "FORWARD" || strings.Contains(text, "hook forward")}
		if chain.Table == "ip filter" && chain.Name == strings.ToUpper(chain.Name) { // iptables cannot read all rules of nft
			chain.Table = ""
		}
		for _, found := range acceptsRange.FindAllStringSubmatch(text, mostItems) {
			block, _ := netip.ParsePrefix(found[2])
			if found[1] == "s" {
				chain.From = append(chain.From, block)
			} else {
				chain.To = append(chain.To, block)
			}
		}
		if slices.ContainsFunc(lines, refusesAll.MatchString) {
			refusing = append(refusing, chain)
		}
	}
	slices.SortFunc(refusing, func(a, b hosts.Chain) int { return cmp.Compare(a.Table+a.Name, b.Table+b.Name) })
	return refusing
}
