// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// These policies come before all zones, and leave other packets to them. A zone for the nodes would also decide on their SSH.
const toHost, toPods = "slipway-host", "slipway-pods"

// podZone has the Pods' ranges, because firewalld 2 applies no policy between two interfaces that are in no zone.
const (
	podZone  = "slipway"
	zoneFile = "/etc/firewalld/zones/" + podZone + ".xml"
)

// runtimeFile has the rules to add again after a reload.
const runtimeFile = protocol.FirewallFolder + "/runtime"

func policyFile(name string) string { return "/etc/firewalld/policies/" + name + ".xml" }

func firewalldIsOn(n *node.Node) bool {
	return n.Has("/etc/firewalld") && n.Aside().Systemctl("is-active", "firewalld.service") == "active"
}

// firewalldRules returns the rich rules of each policy, as firewall-cmd prints them.
func firewalldRules(f protocol.Firewall) map[string][]string {
	rules := map[string][]string{}
	add := func(policy, format string, values ...any) {
		rules[policy] = append(rules[policy], fmt.Sprintf("rule "+format+" accept", values...))
	}
	const from = `family="ipv4" source address="%s"`
	if f.API != 0 {
		add(toHost, `port port="%d" protocol="tcp"`, f.API)
	}
	for _, p := range f.Ports() {
		for _, address := range f.Nodes {
			add(toHost, from+" port port=%q protocol=%q", address, p.Text("-"), p.Protocol)
		}
		for _, pods := range f.Pods {
			if p.ForPods {
				add(toHost, from+" port port=%q protocol=%q", pods, p.Text("-"), p.Protocol)
			}
		}
	}
	// firewalld itself accepts the packets that a Service has redirected.
	for _, pods := range f.Pods {
		add(toPods, from, pods)
		for _, address := range f.Nodes {
			add(toPods, from+` destination address="%s"`, address, pods)
		}
	}
	return rules
}

// setFirewalld reloads only for a new policy, because a reload interrupts new connections and may flush the rules of kube-proxy.
func setFirewalld(n *node.Node, f protocol.Firewall) {
	rules := firewalldRules(f)
	if !n.Has(zoneFile) {
		n.Run("firewall-cmd", "--permanent", "--new-zone="+podZone)
	}
	for name, egress := range map[string]string{toHost: "HOST", toPods: "ANY"} {
		if n.Has(policyFile(name)) {
			continue
		}
		const draft = protocol.FirewallFolder + "/policy.xml"
		n.Store(draft, `<policy target="CONTINUE"><ingress-zone name="ANY"/><egress-zone name="`+egress+`"/></policy>`)
		n.Run("firewall-cmd", "--permanent", "--new-policy-from-file="+draft, "--name="+name)
	}
	loaded := strings.Fields(n.Run("firewall-cmd", "--get-policies") + " " + n.Run("firewall-cmd", "--get-zones"))
	if len(without([]string{toHost, toPods, podZone}, loaded)) > 0 || n.Has(runtimeFile) {
		reload(n)
	}
	for _, name := range []string{toHost, toPods} {
		for _, scope := range []string{" --permanent", ""} {
			command := strings.Fields("firewall-cmd --policy=" + name + scope)
			present := strings.Split(n.Run(append(command, "--list-rich-rules")...), "\n")
			runForEach(n, command, "--add-rich-rule=", without(rules[name], present))
			runForEach(n, command, "--remove-rich-rule=", without(present, rules[name]))
		}
	}
	for _, pods := range f.Pods {
		for _, command := range []string{"firewall-cmd --permanent", "firewall-cmd"} {
			asked := n.Aside() // the administrator may have chosen a zone
			asked.Run(append(strings.Fields(command), "--get-zone-of-source="+pods.String())...)
			if !asked.OK() {
				n.Run(append(strings.Fields(command), "--zone="+podZone, "--add-source="+pods.String())...)
			}
		}
	}
}

func runForEach(n *node.Node, command []string, flag string, values []string) {
	for some := range slices.Chunk(values, 100) {
		argv := slices.Clone(command)
		for _, value := range some {
			argv = append(argv, flag+value)
		}
		n.Run(argv...)
	}
}

func removePolicies(n *node.Node) {
	n.Remove(zoneFile, zoneFile+".old", policyFile(toHost), policyFile(toHost)+".old", policyFile(toPods), policyFile(toPods)+".old")
	if firewalldIsOn(n) && (strings.Contains(n.Run("firewall-cmd", "--get-policies"), "slipway-") || n.Has(runtimeFile)) {
		reload(n)
	}
}

// reload keeps the entries of zones that the administrator has not made permanent. One of them may admit SSH.
func reload(n *node.Node) {
	list := func() []string { return zoneEntries(n.Run("firewall-cmd", "--list-all-zones")) }
	if !n.Has(runtimeFile) {
		n.Store(runtimeFile, strings.Join(list(), "\n"))
	}
	n.Run("firewall-cmd", "--reload")
	for _, entry := range without(n.Lines(runtimeFile), list()) {
		zone, flag, _ := strings.Cut(entry, " ")
		n.Aside().Run("firewall-cmd", "--zone="+zone, flag) // it fails for a zone or service that was deleted
	}
	n.Remove(runtimeFile)
}

var entryFlags = map[string]string{
	"interfaces:": "--change-interface=", "sources:": "--change-source=", "services:": "--add-service=", "ports:": "--add-port=",
	"protocols:": "--add-protocol=", "source-ports:": "--add-source-port=", "icmp-blocks:": "--add-icmp-block=",
}

// zoneEntries turns the list of all zones into lines with a zone and the flag that adds one entry.
func zoneEntries(text string) (entries []string) {
	zone := ""
	for line := range strings.Lines(text) {
		switch words, whole := strings.Fields(line), strings.TrimSpace(line); {
		case len(words) == 0:
		case strings.HasPrefix(line, words[0]):
			zone = words[0] + " "
		case words[0] == "rule":
			entries = append(entries, zone+"--add-rich-rule="+whole)
		case strings.HasPrefix(whole, "port="):
			entries = append(entries, zone+"--add-forward-port="+whole)
		case whole == "masquerade: yes":
			entries = append(entries, zone+"--add-masquerade")
		case entryFlags[words[0]] != "":
			for _, value := range words[1:] {
				entries = append(entries, zone+entryFlags[words[0]]+value)
			}
		}
	}
	return entries
}
