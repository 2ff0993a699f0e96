// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"
)

// party is one end of a connection. pod is nil outside the pod network.
type party struct {
	pod     *corev1.Pod
	address netip.Addr
}

// referenceAllows evaluates one connection for the Pod subject as the API's documentation describes it. It shares no code with the agent.
func referenceAllows(in policyInput, kind networkingv1.PolicyType, subject, peer party, protocol corev1.Protocol, port int32) bool {
	matches := func(s *metav1.LabelSelector, set labels.Set) bool {
		return s == nil || orPanic(metav1.LabelSelectorAsSelector(s)).Matches(set)
	}
	isPeer := func(p networkingv1.NetworkPolicyPeer) bool {
		if contains := func(cidr string) bool { return netip.MustParsePrefix(cidr).Contains(peer.address) }; p.IPBlock != nil {
			return contains(p.IPBlock.CIDR) && !slices.ContainsFunc(p.IPBlock.Except, contains)
		}
		return peer.pod != nil && matches(p.PodSelector, peer.pod.Labels) && slices.ContainsFunc(in.Namespaces, func(n *corev1.Namespace) bool {
			return n.Name == peer.pod.Namespace && matches(p.NamespaceSelector, n.Labels) && (p.NamespaceSelector != nil || n.Name == subject.pod.Namespace)
		})
	}
	receiver := map[networkingv1.PolicyType]party{"Ingress": subject, "Egress": peer}[kind].pod
	isPort := func(p networkingv1.NetworkPolicyPort) bool {
		switch {
		case *p.Protocol != protocol || p.Port == nil:
			return *p.Protocol == protocol
		case p.Port.StrVal != "":
			named := corev1.ContainerPort{Name: p.Port.StrVal, Protocol: protocol, ContainerPort: port}
			return receiver != nil && slices.Contains(receiver.Spec.Containers[0].Ports, named)
		}
		return port == p.Port.IntVal || p.EndPort != nil && port > p.Port.IntVal && port <= *p.EndPort
	}
	allows := func(peers []networkingv1.NetworkPolicyPeer, ports []networkingv1.NetworkPolicyPort) bool {
		return (len(peers) == 0 || slices.ContainsFunc(peers, isPeer)) && (len(ports) == 0 || slices.ContainsFunc(ports, isPort))
	}
	isolated, allowed := false, false
	for _, p := range in.Policies {
		if p.Namespace == subject.pod.Namespace && matches(&p.Spec.PodSelector, subject.pod.Labels) && slices.Contains(p.Spec.PolicyTypes, kind) {
			isolated = true
			for _, r := range p.Spec.Ingress {
				allowed = allowed || kind == "Ingress" && allows(r.From, r.Ports)
			}
			for _, r := range p.Spec.Egress {
				allowed = allowed || kind == "Egress" && allows(r.To, r.Ports)
			}
		}
	}
	return allowed || !isolated
}

func objectOf[T any](format string, args ...any) *T {
	object := new(T)
	return orPanic(object, yaml.UnmarshalStrict(fmt.Appendf(nil, format, args...), object))
}

// generator makes random objects from few values, so that they often match.
type generator struct{ *rand.Rand }

func (g generator) pick(values ...string) string { return values[g.IntN(len(values))] }

func (g generator) list(item func() string) (text string) {
	for range g.IntN(4) {
		text += item() + ","
	}
	return "[" + text + "]"
}

func (g generator) labels() string { return g.pick("{}", "{k: a}", "{k: b}") }

func (g generator) selector() string {
	return g.pick("{}", "{matchLabels: "+g.labels()+"}", "{matchExpressions: [{key: k, operator: "+g.pick("Exists", "NotIn, values: [a]")+"}]}")
}

func (g generator) peer() string {
	block := g.pick("0.0.0.0/0", "0.0.0.0/0, except: [10.244.0.0/16, 10.244.1.0/24]", "0.0.0.0/4, except: [10.244.1.3/32, 10.244.2.6/31]",
		"10.244.1.3/32", "10.244.2.9/24", "'::/0'", "'::/0', except: ['fd10:1::/64']", "'f000::/4', except: ['fd10:1::2/127', 'fd10:2::6/128']")
	pods, namespaces := "podSelector: "+g.selector(), "namespaceSelector: "+g.selector()
	return "{" + g.pick(pods, namespaces, pods+", "+namespaces, "ipBlock: {cidr: "+block+"}") + "}"
}

func (g generator) port() string {
	return "{protocol: " + g.pick("TCP", "UDP", "SCTP") + "," +
		g.pick("", "port: 80", "port: 81, endPort: 300", "port: 300, endPort: 65535", "port: web", "port: web", "port: absent") + "}"
}

func (g generator) policy(i int) *networkingv1.NetworkPolicy {
	rules := func(field string) string {
		return g.list(func() string { return "{" + field + ": " + g.list(g.peer) + ", ports: " + g.list(g.port) + "}" })
	}
	return objectOf[networkingv1.NetworkPolicy]("{metadata: {name: p%d, namespace: %s}, spec: {podSelector: %s, policyTypes: [%s], ingress: %s, egress: %s}}",
		i, g.pick("one", "two"), g.selector(), g.pick("Ingress", "Egress", "Ingress, Egress"), rules("from"), rules("to"))
}

func (g generator) pod(h *rawHost) *corev1.Pod {
	return objectOf[corev1.Pod]("{metadata: {name: %s, uid: %[1]s, namespace: %s, labels: %s}, status: {podIPs: [{ip: %s}, {ip: '%s'}]}, "+
		"spec: {containers: [{ports: [{name: web, protocol: %s, containerPort: %s}]}]}}",
		h.link, g.pick("one", "two"), g.labels(), h.addresses[0].Addr(), h.addresses[1].Addr(), g.pick("TCP", "UDP", "SCTP"), g.pick("80", "81"))
}
