// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
)

const (
	// proxyTable is kube-proxy's table in the mode nftables. In the mode iptables it shares tables with the host.
	proxyTable = "kube-proxy"
	// proxyCanary is an empty chain. In the mode iptables, kube-proxy looks for it every 30 seconds, and writes all rules if it is missing.
	proxyCanary = "KUBE-PROXY-CANARY"
	// copyLimit is the size of the largest copy of a table in bytes. A restore needs several times as much of the agent's 128 MiB.
	copyLimit = 6 << 20

	tableHandle, tableComment, chainComment = 4, 6, 12 // NFTA_TABLE_HANDLE, NFTA_TABLE_USERDATA, NFTA_CHAIN_USERDATA
)

// tableCopy is Kubernetes' part of a table. It has none of the host's own rules, and none of the portmap plugin, whose Pods may be gone.
type tableCopy struct {
	tableID
	comment attributes
	handle  string                  // differs for a later table of this name
	chains  map[string]attributes   // also the base chains of a shared table
	rules   map[string][]attributes // by chain; in the base chains of a shared table, only the jumps
	// Only the mode nftables has these.
	counters, sets, elements []attributes
	size                     int
}

func (t tableID) shared() bool { return t.name != proxyTable }

// owns includes the chains through which a node in a container reaches the DNS server of its engine.
func (t tableID) owns(chain string) bool {
	return !t.shared() || strings.HasPrefix(chain, "KUBE-") && !strings.HasSuffix(chain, "-CANARY") || chain == "DOCKER_OUTPUT" || chain == "DOCKER_POSTROUTING"
}

func copyTable(id tableID, table attributes) (*tableCopy, error) {
	c := &tableCopy{
		tableID: id, handle: string(table.get(tableHandle)), comment: table.only(tableComment), chains: map[string]attributes{}, rules: map[string][]attributes{},
	}
	add := func(list []attributes, object attributes) []attributes {
		c.size += len(object)
		if c.size > copyLimit {
			return nil
		}
		return append(list, object)
	}
	err := errors.Join(id.each(unix.NFT_MSG_GETCHAIN, nil, func(chain attributes) {
		if name := chain.text(unix.NFTA_CHAIN_NAME); (id.owns(name) || chain.get(unix.NFTA_CHAIN_HOOK) != nil) && add(nil, chain) != nil {
			c.chains[name] = chain
		}
	}), id.each(unix.NFT_MSG_GETRULE, nil, func(rule attributes) {
		if chain := rule.text(unix.NFTA_RULE_CHAIN); c.chains[chain] != nil && (id.owns(chain) || id.owns(rule.target())) {
			c.rules[chain] = add(c.rules[chain], rule)
		}
	}))
	if id.shared() {
		return c, err
	}
	err = errors.Join(err,
		id.each(unix.NFT_MSG_GETOBJ, nil, func(counter attributes) { c.counters = add(c.counters, counter) }),
		id.each(unix.NFT_MSG_GETSET, nil, func(set attributes) { c.sets = add(c.sets, set) }))
	for _, set := range c.sets {
		if max(set.number(unix.NFTA_SET_FLAGS), 0)&unix.NFT_SET_TIMEOUT == 0 { // packets fill the sets for session affinity
			name := textAttribute(unix.NFTA_SET_ELEM_LIST_SET, set.text(unix.NFTA_SET_NAME))
			err = errors.Join(err, id.each(unix.NFT_MSG_GETSETELEM, name, func(list attributes) {
				if len(list.get(unix.NFTA_SET_ELEM_LIST_ELEMENTS)) > 0 {
					c.elements = add(c.elements, list)
				}
			}))
		}
	}
	return c, err
}

// lostIn distinguishes damage from kube-proxy's own changes. With iptables, each of these also adds rules. With nftables, kube-proxy deletes
// without adding only in the chains of single Services, whose names have a slash.
func (c *tableCopy) lostIn(now *tableCopy) (lost bool) {
	known := map[string]bool{}
	for chain, rules := range c.rules {
		for _, rule := range rules {
			known[c.handle+string(rule.get(unix.NFTA_RULE_HANDLE))] = true
		}
		lost = lost || c.owns(chain) && !strings.Contains(chain, "/") && len(now.rules[chain]) < len(rules)
	}
	for chain, rules := range now.rules {
		if c.owns(chain) && slices.ContainsFunc(rules, func(rule attributes) bool { return !known[now.handle+string(rule.get(unix.NFTA_RULE_HANDLE))] }) {
			return false
		}
	}
	return lost
}

// repairs returns the requests that undo the damage to a table; none if it has none.
func (c *tableCopy) repairs(now *tableCopy) (requests []netlink.Message) {
	lost := c.lostIn(now)
	if lost {
		requests = c.content()
	}
	for chain, jumps := range c.rules {
		if c.owns(chain) {
			continue
		}
		for _, jump := range slices.Backward(jumps) { // like kube-proxy, before the host's rules
			to := jump.target()
			if !lost && now.chains[to] == nil || slices.ContainsFunc(now.rules[chain], func(rule attributes) bool { return rule.target() == to }) {
				continue
			}
			if now.chains[chain] == nil {
				requests = append(requests, c.addChain(chain))
			}
			requests = append(requests, c.addRule(jump, 0))
		}
	}
	return requests
}

// content replaces the owned chains and the sets. Each object precedes its users.
func (c *tableCopy) content() []netlink.Message {
	requests := []netlink.Message{c.request(unix.NFT_MSG_NEWTABLE, netlink.Create, c.comment)}
	if !c.shared() {
		requests = append(requests, c.request(unix.NFT_MSG_DELTABLE, 0), requests[0])
	}
	owned := slices.DeleteFunc(slices.Sorted(maps.Keys(c.chains)), func(chain string) bool { return !c.owns(chain) })
	for _, chain := range owned {
		requests = append(requests, c.addChain(chain), c.request(unix.NFT_MSG_DELRULE, 0, textAttribute(unix.NFTA_RULE_CHAIN, chain)))
	}
	for _, counter := range c.counters {
		requests = append(requests, c.request(unix.NFT_MSG_NEWOBJ, netlink.Create, counter.only(unix.NFTA_OBJ_NAME, unix.NFTA_OBJ_TYPE, unix.NFTA_OBJ_DATA)))
	}
	for i, set := range c.sets {
		requests = append(requests, c.request(unix.NFT_MSG_NEWSET, netlink.Create, numberAttribute(unix.NFTA_SET_ID, uint32(i+1)), set.only(
			unix.NFTA_SET_NAME, unix.NFTA_SET_FLAGS, unix.NFTA_SET_KEY_TYPE, unix.NFTA_SET_KEY_LEN, unix.NFTA_SET_DATA_TYPE, unix.NFTA_SET_DATA_LEN,
			unix.NFTA_SET_DESC, unix.NFTA_SET_TIMEOUT, unix.NFTA_SET_USERDATA)))
	}
	for _, list := range c.elements {
		requests = append(requests, c.request(unix.NFT_MSG_NEWSETELEM, netlink.Create, list.only(unix.NFTA_SET_ELEM_LIST_SET, unix.NFTA_SET_ELEM_LIST_ELEMENTS)))
	}
	for _, chain := range owned {
		for _, rule := range c.rules[chain] {
			requests = append(requests, c.addRule(rule, netlink.Append))
		}
	}
	return requests
}

// addChain omits the policy: without the host's own rules, "drop" would lock its administrator out.
func (c *tableCopy) addChain(name string) netlink.Message {
	return c.request(unix.NFT_MSG_NEWCHAIN, netlink.Create, c.chains[name].only(unix.NFTA_CHAIN_NAME, unix.NFTA_CHAIN_HOOK, unix.NFTA_CHAIN_TYPE, chainComment))
}

func (c *tableCopy) addRule(rule attributes, flags netlink.HeaderFlags) netlink.Message {
	content := rule.only(unix.NFTA_RULE_CHAIN, unix.NFTA_RULE_EXPRESSIONS, unix.NFTA_RULE_USERDATA)
	// The kernel requires the protocol for iptables' matches of ports, but does not report it.
	for _, match := range rule.expressions("match") {
		if protocol, ok := protocolNumbers[corev1.Protocol(strings.ToUpper(match.text(unix.NFTA_MATCH_NAME)))]; ok {
			compat := slices.Concat(numberAttribute(unix.NFTA_RULE_COMPAT_PROTO, uint32(protocol)), numberAttribute(unix.NFTA_RULE_COMPAT_FLAGS, 0))
			content = append(content, attribute(unix.NFTA_RULE_COMPAT|unix.NLA_F_NESTED, compat)...)
		}
	}
	return c.request(unix.NFT_MSG_NEWRULE, netlink.Create|flags, content)
}
