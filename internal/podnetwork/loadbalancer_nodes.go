// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"
)

const (
	// notReadyGrace keeps the address of a Node that reboots, or only misses its heartbeats. Without it in the status, kube-proxy would
	// refuse the clients that DNS still sends there. After it, programs that publish the status stop naming a dead server.
	notReadyGrace = 5 * time.Minute
	// publicAddressAnnotation on a Node has its public address for Services, in place of that of its Host. The value "none" gives it none.
	publicAddressAnnotation = "slipway.dev/public-address"
	controlPlaneLabel       = "node-role.kubernetes.io/control-plane"
)

// addressesOf returns the public addresses first. Those of the Nodes follow, because packets have these behind one-to-one NAT.
func (s balancerState) addressesOf(service *corev1.Service) []string {
	listed := listedAddresses(service)
	var public, own []netip.Addr
	for i := range s.nodes {
		node := &s.nodes[i]
		outer, inner := s.nodeAddresses(node)
		isListed := slices.ContainsFunc(inner, func(address netip.Addr) bool { return slices.Contains(listed, address.String()) })
		if !isExcluded(node) && s.isUp(node, isListed) && s.hasEndpoint(service, node) {
			public, own = append(public, outer...), append(own, inner...)
		}
	}
	slices.SortFunc(public, netip.Addr.Compare)
	slices.SortFunc(own, netip.Addr.Compare)
	var addresses []string
	for _, address := range slices.Concat(public, own) {
		family := corev1.IPv6Protocol
		if address.Is4() {
			family = corev1.IPv4Protocol
		}
		if slices.Contains(service.Spec.IPFamilies, family) && !slices.Contains(addresses, address.String()) {
			addresses = append(addresses, address.String())
		}
	}
	return addresses
}

func (s balancerState) nodeAddresses(node *corev1.Node) (public, own []netip.Addr) {
	add := func(list *[]netip.Addr, text string) {
		if address, err := netip.ParseAddr(text); err == nil && address.IsGlobalUnicast() && address.Zone() == "" {
			*list = append(*list, address.Unmap())
		}
	}
	host, _, _ := strings.Cut(strings.TrimPrefix(node.Spec.ProviderID, "slipway://"), "/")
	add(&public, cmp.Or(node.Annotations[publicAddressAnnotation], s.config.Hosts[host].Address))
	for _, reported := range node.Status.Addresses {
		switch reported.Type {
		case corev1.NodeExternalIP:
			add(&public, reported.Address)
		case corev1.NodeInternalIP:
			add(&own, reported.Address)
		}
	}
	return public, own
}

// isExcluded ignores the empty label that kubeadm gives each control plane. Otherwise the first worker would take away the addresses
// that the user's DNS has.
func isExcluded(node *corev1.Node) bool {
	value, labelled := node.Labels[corev1.LabelNodeExcludeBalancers]
	_, isControlPlane := node.Labels[controlPlaneLabel]
	return labelled && (value != "" || !isControlPlane)
}

func (s balancerState) isUp(node *corev1.Node, isListed bool) bool {
	return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && (c.Status == corev1.ConditionTrue || isListed && s.now.Sub(c.LastTransitionTime.Time) < notReadyGrace)
	})
}

// hasEndpoint counts a terminating Pod that still serves, as kube-proxy does.
func (s balancerState) hasEndpoint(service *corev1.Service, node *corev1.Node) bool {
	return service.Spec.ExternalTrafficPolicy != corev1.ServiceExternalTrafficPolicyLocal ||
		slices.ContainsFunc(s.endpoints[serviceKey(service)], func(e discoveryv1.Endpoint) bool {
			return ptr.Deref(e.NodeName, "") == node.Name && (ptr.Deref(e.Conditions.Ready, true) || ptr.Deref(e.Conditions.Serving, false))
		})
}
