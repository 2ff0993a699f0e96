// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
)

// podLinksSet starts the name of the set of all links whose Pod is known.
const podLinksSet = "pod-links"

var protocolNumbers = map[corev1.Protocol]byte{
	corev1.ProtocolTCP: unix.IPPROTO_TCP, corev1.ProtocolUDP: unix.IPPROTO_UDP, corev1.ProtocolSCTP: unix.IPPROTO_SCTP,
}

// policyInput is the state from which the rules of one node follow.
type policyInput struct {
	Own        []netip.Prefix // the node's pod CIDRs
	Policies   []*networkingv1.NetworkPolicy
	Namespaces []*corev1.Namespace
	Endpoints  []endpoint
	WithoutFib bool // the kernel lacks nft_fib_inet, which kube-proxy does not need
}

// policyPlanner has the indexes of one call of planPolicies.
type policyPlanner struct {
	policyInput
	*ruleset
	local []endpoint
	pods  map[string][]endpoint // by namespace
	// Many policies repeat the same peers and ports.
	peerSets   map[string]addressSets
	portChains map[string]string
}

// planPolicies returns the rules of one node. It is a pure function.
func planPolicies(in policyInput, salt string) *ruleset {
	p := policyPlanner{
		policyInput: in, ruleset: &ruleset{Salt: salt, names: map[string]bool{}},
		pods: map[string][]endpoint{}, peerSets: map[string]addressSets{}, portChains: map[string]string{},
	}
	p.Policies = slices.SortedFunc(slices.Values(in.Policies), func(a, b *networkingv1.NetworkPolicy) int { return cmp.Compare(a.Name, b.Name) })
	links := filterObject{Name: podLinksSet, Key: &nftables.TypeIFName}
	for _, e := range in.Endpoints {
		p.pods[e.Namespace] = append(p.pods[e.Namespace], e)
		if e.Link != "" {
			p.local = append(p.local, e)
			links.Elements = append(links.Elements, nftables.SetElement{Key: linkKey(e.Link)})
		}
	}
	known, own := p.add(links), p.addresses(in.Own)
	direction := func(kind networkingv1.PolicyType, pod side) string {
		// Unknown links come first, so that a new Pod cannot continue the connections of its address's last owner.
		rules := append(followedBy(pod.in(own), pod.linkNotIn(known), thenDrop), slices.Concat(ifEstablished, thenAccept))
		return p.chain(string(kind), append(rules, p.isolate(kind, pod)...)...)
	}
	egress := direction(networkingv1.PolicyTypeEgress, fromSide)
	// The node's own packets pass no hook, and the answers are accepted here, so the kubelet's probes always work.
	toNode := followedBy([]clause{ifReply, fromSide.linkIs("lo"), ifNeighborDiscovery}, thenAccept)
	p.Entries = map[string]string{
		"sources": p.sources(known),
		"egress":  egress,
		"ingress": direction(networkingv1.PolicyTypeIngress, toSide),
		"to-node": p.chain("to-node", append(toNode, jumpTo(egress))...),
	}
	return p.ruleset
}

// isolate returns a rule for each Pod of this node that a policy selects in one direction.
func (p *policyPlanner) isolate(kind networkingv1.PolicyType, pod side) (rules []clause) {
	jumps := map[string][]clause{}
	for _, policy := range p.Policies {
		if !slices.Contains(policy.Spec.PolicyTypes, kind) { // the API server sets the default
			continue
		}
		selector := selectorOf(&policy.Spec.PodSelector)
		var jump clause
		for _, e := range p.local {
			if e.Namespace == policy.Namespace && selector.Matches(labels.Set(e.Labels)) {
				if jump == nil {
					jump = jumpTo(p.policyChain(policy, kind))
				}
				jumps[e.Link] = append(jumps[e.Link], jump)
			}
		}
	}
	for _, e := range p.local {
		if len(jumps[e.Link]) > 0 {
			itself := slices.Concat(fromSide.linkIs(e.Link), toSide.linkIs(e.Link), thenAccept) // through a Service
			chain := p.chain(string(kind)+"/pod/"+e.Namespace+"/"+e.Name, append(jumps[e.Link], itself, thenDrop)...)
			rules = append(rules, slices.Concat(pod.linkIs(e.Link), jumpTo(chain)))
		}
	}
	return rules
}

// policyChain returns a chain that accepts the packets which one direction of a policy allows.
func (p *policyPlanner) policyChain(policy *networkingv1.NetworkPolicy, kind networkingv1.PolicyType) string {
	var rules []clause
	if kind == networkingv1.PolicyTypeIngress {
		for _, r := range policy.Spec.Ingress {
			rules = append(rules, followedBy(p.peers(policy.Namespace, r.From, fromSide), p.acceptPorts(r.Ports, kind))...)
		}
	} else {
		for _, r := range policy.Spec.Egress {
			rules = append(rules, followedBy(p.peers(policy.Namespace, r.To, toSide), p.acceptPorts(r.Ports, kind))...)
		}
	}
	return p.chain(string(kind)+"/policy/"+policy.Namespace+"/"+policy.Name, rules...)
}

// peers returns alternatives that match the peers of one rule.
func (p *policyPlanner) peers(home string, peers []networkingv1.NetworkPolicyPeer, peerSide side) []clause {
	if len(peers) == 0 {
		return []clause{nil}
	}
	key := memoKey(home, peers)
	if _, ok := p.peerSets[key]; !ok {
		var all []netip.Prefix
		for _, peer := range peers {
			all = append(all, peerAddresses(peer, home, p.Namespaces, p.pods)...)
		}
		p.peerSets[key] = p.addresses(all)
	}
	return peerSide.in(p.peerSets[key])
}

// acceptPorts returns a verdict that accepts packets to the ports of one rule.
func (p *policyPlanner) acceptPorts(ports []networkingv1.NetworkPolicyPort, kind networkingv1.PolicyType) clause {
	if len(ports) == 0 {
		return thenAccept
	}
	key := memoKey(kind, ports)
	if p.portChains[key] == "" {
		receivers := p.Endpoints
		if kind == networkingv1.PolicyTypeIngress {
			receivers = p.local
		}
		var rules []clause
		for _, port := range ports {
			rules = append(rules, followedBy(p.port(port, receivers), thenAccept)...)
		}
		p.portChains[key] = p.chain("ports", rules...)
	}
	return jumpTo(p.portChains[key])
}

// port returns alternatives that match a port. A name can have another number in each receiver.
func (p *policyPlanner) port(port networkingv1.NetworkPolicyPort, receivers []endpoint) (alternatives []clause) {
	name := ptr.Deref(port.Protocol, corev1.ProtocolTCP)
	protocol, known := protocolNumbers[name]
	switch {
	case !known:
		return nil
	case port.Port == nil:
		return []clause{portBetween(protocol, 0, 65535)}
	case port.Port.Type == intstr.Int:
		return []clause{portBetween(protocol, port.Port.IntVal, ptr.Deref(port.EndPort, port.Port.IntVal))}
	}
	byNumber := map[int32][]netip.Prefix{}
	for _, e := range receivers {
		for _, declared := range namedPorts(e.Pod) {
			if declared.Name == port.Port.StrVal && declared.Protocol == name {
				byNumber[declared.ContainerPort] = append(byNumber[declared.ContainerPort], e.Addresses...)
			}
		}
	}
	for _, number := range slices.Sorted(maps.Keys(byNumber)) {
		alternatives = append(alternatives, followedBy(toSide.in(p.addresses(byNumber[number])), portBetween(protocol, number, number))...)
	}
	return alternatives
}

func memoKey(values ...any) string {
	key, _ := json.Marshal(values) // types of the API cannot fail
	return string(key)
}
