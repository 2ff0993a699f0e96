// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
)

// The agent's requests are not forwarded, and policies treat them differently from a Pod's. This file reads both differences from the rules.

// dnsPolicy is the effect of NetworkPolicies on the Pods of DNS.
type dnsPolicy struct {
	isolated  bool
	blockedBy string // a policy that isolates them, if none admits any query
}

func (e *enforcer) onDNS() dnsPolicy {
	if e == nil {
		return dnsPolicy{}
	}
	policies, err := e.policies.list()
	if err != nil {
		return dnsPolicy{isolated: true}
	}
	return effectOnDNS(policies)
}

func effectOnDNS(policies []*networkingv1.NetworkPolicy) (effect dnsPolicy) {
	forQueries := func(p networkingv1.NetworkPolicyPort) bool { return ptr.Deref(p.Protocol, "") == corev1.ProtocolUDP }
	for _, policy := range policies {
		if policy.Namespace != metav1.NamespaceSystem || !slices.Contains(policy.Spec.PolicyTypes, networkingv1.PolicyTypeIngress) {
			continue
		}
		// The Pods may have further labels and another port, so any rule for UDP may be meant for them.
		selects := selectorOf(&policy.Spec.PodSelector).Matches(labels.Set{"k8s-app": "kube-dns"})
		for _, rule := range policy.Spec.Ingress {
			if selects && len(rule.Ports) == 0 || slices.ContainsFunc(rule.Ports, forQueries) {
				return dnsPolicy{isolated: true}
			}
		}
		if selects {
			effect = dnsPolicy{true, max(effect.blockedBy, policy.Name)}
		}
	}
	return effect
}

// forwardFilter finds a firewall that certainly drops the packets of Pods. The agent leaves it alone, because it is the administrator's.
type forwardFilter struct {
	family     byte
	generation uint32
	found      string
}

func (f *forwardFilter) obstacle() string {
	generation, err := rulesGeneration()
	if err != nil || generation == f.generation {
		return f.found
	}
	found, families := "", map[byte]string{unix.NFPROTO_INET: "inet", unix.NFPROTO_IPV4: "ip", unix.NFPROTO_IPV6: "ip6"}
	err = query(unix.NFT_MSG_GETCHAIN, unix.NLM_F_DUMP, 0, nil, func(family byte, chain attributes) {
		ofFamily := family == f.family || family == unix.NFPROTO_INET
		dropsForwarded := ofFamily && chain.number(unix.NFTA_CHAIN_HOOK, unix.NFTA_HOOK_HOOKNUM) == unix.NF_INET_FORWARD &&
			chain.number(unix.NFTA_CHAIN_POLICY) == int64(nftables.ChainPolicyDrop)
		if !dropsForwarded {
			return
		}
		table, name, exceptions := tableID{family, chain.text(unix.NFTA_CHAIN_TABLE)}, chain.text(unix.NFTA_CHAIN_NAME), false
		err := table.each(unix.NFT_MSG_GETRULE, textAttribute(unix.NFTA_RULE_CHAIN, name), func(rule attributes) {
			exceptions = exceptions || !strings.HasPrefix(rule.target(), "KUBE-") // kube-proxy accepts no new connection between Pods
		})
		if err == nil && !exceptions {
			found = fmt.Sprintf("the nftables chain %s %s %s has the policy drop", families[family], table.name, name)
		}
	})
	if err == nil {
		f.generation, f.found = generation, found
	}
	return f.found
}

// blockingRoute reports a route of another program that discards the packets to the Pods of a node.
func blockingRoute(self string, nodes []node, current []route) string {
	for _, r := range current {
		if r.owned() || r.Metric > routeMetric || r.Kind != kindUnreachable {
			continue
		}
		if slices.ContainsFunc(nodes, func(n node) bool { return n.Name != self && slices.Contains(n.PodCIDRs, r.Dst) }) {
			return fmt.Sprintf("%sthe route %s of another program discards their packets", podsCutOff, r.Dst)
		}
	}
	return ""
}
