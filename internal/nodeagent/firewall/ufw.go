// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// ufwComment marks Slipway's rules.
const ufwComment = "managed by slipway"

func ufwIsOn(n *node.Node) bool { return n.Listed("/etc/ufw/ufw.conf", "ENABLED=yes") }

func ufwHasRules(n *node.Node) bool {
	return strings.Contains(n.Get("/etc/ufw/user.rules"), hex.EncodeToString([]byte(ufwComment)))
}

// ufwRules has the words of "ufw show added".
func ufwRules(f protocol.Firewall) (rules []string) {
	ports := f.Ports()
	if f.API != 0 {
		// The cluster keeps its own way to the API if the administrator denies that to others.
		ports, rules = append(ports, protocol.Ports{Protocol: "tcp", First: f.API, Last: f.API, ForPods: true}), []string{fmt.Sprintf("allow %d/tcp", f.API)}
		slices.SortStableFunc(ports, func(a, b protocol.Ports) int { return cmp.Compare(a.First, b.First) })
	}
	allow := func(source fmt.Stringer, isNode bool) {
		for _, kind := range []string{"tcp", "udp"} {
			var list []string
			for _, p := range ports {
				if p.Protocol == kind && (isNode || p.ForPods) {
					list = append(list, p.Text(":"))
				}
			}
			rules = append(rules, fmt.Sprintf("allow from %s to any port %s proto %s", source, strings.Join(list, ","), kind))
		}
	}
	for _, pods := range f.Pods {
		allow(pods, false)
		rules = append(rules, "route allow from "+pods.String(), "route allow to "+pods.String())
	}
	for _, address := range f.Nodes {
		allow(address, true)
	}
	return rules
}

var ufwAction = regexp.MustCompile(`^(route )?(allow|deny|reject|limit)( log(-all)?)?`)

// setUFW leaves out a rule for whose packets the administrator has one, because ufw would replace that.
func setUFW(n *node.Node, wanted []string) {
	var ours, theirs []string
	for line := range strings.SplitSeq(n.Run("ufw", "show", "added"), "\n") {
		if rule, comment, _ := strings.Cut(strings.TrimPrefix(line, "ufw "), " comment "); comment == "'"+ufwComment+"'" {
			ours = append(ours, rule)
		} else {
			theirs = append(theirs, ufwAction.ReplaceAllString(rule, "${1}allow"))
		}
	}
	for _, rule := range without(wanted, slices.Concat(ours, theirs)) {
		if strings.Contains(rule, " to any port ") {
			rule = "prepend " + rule
		}
		n.Run(append(strings.Fields("ufw "+rule), "comment", ufwComment)...)
	}
	for _, rule := range without(ours, wanted) {
		n.Run(strings.Fields("ufw " + strings.Replace(rule, "allow", "delete allow", 1))...)
	}
}
