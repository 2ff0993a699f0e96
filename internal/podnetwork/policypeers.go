// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	netutils "k8s.io/utils/net"
)

// endpoint is a Pod in the pod network.
type endpoint struct {
	*corev1.Pod
	Addresses []netip.Prefix // single addresses
	Link      string         // the node's end of its veth pair; empty for Pods of other nodes
}

// findEndpoints assigns each address to at most one Pod. For this node's ranges the attachments decide, because a Pod's status
// is late when it starts and wrong after a reboot. The order of Pods on this node is that of attached.
func findEndpoints(pods []*corev1.Pod, own []netip.Prefix, attached []attachment) (found []endpoint) {
	byUID, byAddress := map[string]*corev1.Pod{}, map[netip.Prefix]*corev1.Pod{}
	for _, pod := range pods {
		if pod.Spec.HostNetwork || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
			continue
		}
		// The runtime has the UID of a static Pod, not that of its mirror.
		byUID[pod.Namespace+"/"+cmp.Or(pod.Annotations[corev1.MirrorPodAnnotationKey], string(pod.UID))] = pod
		for _, ip := range pod.Status.PodIPs {
			a, err := netip.ParseAddr(ip.IP)
			if address := netip.PrefixFrom(a, a.BitLen()); err == nil && succeeds(pod, byAddress[address]) {
				byAddress[address] = pod
			}
		}
	}
	for _, a := range attached {
		pod := byUID[a.Owner]
		if a.Owner == "" {
			pod = byAddress[a.Addresses[0]]
		}
		if pod != nil {
			found = append(found, endpoint{pod, a.Addresses, a.Link})
		}
	}
	for address, pod := range byAddress {
		if !slices.ContainsFunc(own, address.Overlaps) {
			found = append(found, endpoint{Pod: pod, Addresses: []netip.Prefix{address}})
		}
	}
	return found
}

// succeeds reports whether pod is the more likely owner of an address that other reports too.
func succeeds(pod, other *corev1.Pod) bool {
	if other == nil {
		return true
	}
	if running := pod.DeletionTimestamp == nil; running != (other.DeletionTimestamp == nil) {
		return running
	}
	return cmp.Or(pod.CreationTimestamp.Compare(other.CreationTimestamp.Time), cmp.Compare(pod.UID, other.UID)) > 0
}

// selectorOf matches everything if s is missing, and nothing if it has a value that no label can have.
func selectorOf(s *metav1.LabelSelector) labels.Selector {
	if s == nil {
		return labels.Everything()
	}
	selector, err := metav1.LabelSelectorAsSelector(s)
	if err != nil {
		return labels.Nothing()
	}
	return selector
}

// peerAddresses returns the addresses of one peer of a policy in the namespace home.
func peerAddresses(peer networkingv1.NetworkPolicyPeer, home string, namespaces []*corev1.Namespace, pods map[string][]endpoint) (found []netip.Prefix) {
	var names []string
	switch {
	case peer.IPBlock != nil:
		return blockAddresses(peer.IPBlock)
	case peer.NamespaceSelector != nil:
		selector := selectorOf(peer.NamespaceSelector)
		for _, namespace := range namespaces {
			if selector.Matches(labels.Set(namespace.Labels)) {
				names = append(names, namespace.Name)
			}
		}
	case peer.PodSelector != nil: // otherwise it is a kind of peer from a later API, and allows nothing
		names = []string{home}
	}
	selector := selectorOf(peer.PodSelector)
	for _, name := range names {
		for _, e := range pods[name] {
			if selector.Matches(labels.Set(e.Labels)) {
				found = append(found, e.Addresses...)
			}
		}
	}
	return found
}

// blockAddresses returns a block without its exceptions, or nothing if a part of it is invalid.
func blockAddresses(block *networkingv1.IPBlock) []netip.Prefix {
	var parsed []netip.Prefix
	for _, cidr := range append([]string{block.CIDR}, block.Except...) {
		_, network, _ := netutils.ParseCIDRSloppy(cidr) // old objects can have leading zeros
		prefix, ok := prefixOf(network)
		if !ok {
			return nil
		}
		parsed = append(parsed, prefix)
	}
	return subtractPrefixes(parsed[0], parsed[1:])
}

// subtractPrefixes halves p until each part is inside an exception or outside all of them.
func subtractPrefixes(p netip.Prefix, except []netip.Prefix) []netip.Prefix {
	var inside []netip.Prefix
	for _, e := range except {
		if e.Overlaps(p) {
			if e.Bits() <= p.Bits() {
				return nil
			}
			inside = append(inside, e)
		}
	}
	if len(inside) == 0 {
		return []netip.Prefix{p}
	}
	low, high := netip.PrefixFrom(p.Addr(), p.Bits()+1), netip.PrefixFrom(lastAddress(p), p.Bits()+1).Masked()
	return append(subtractPrefixes(low, inside), subtractPrefixes(high, inside)...)
}

// namedPorts returns the named ports of a Pod's containers and sidecars.
func namedPorts(pod *corev1.Pod) (ports []corev1.ContainerPort) {
	for _, c := range pod.Spec.Containers {
		ports = append(ports, c.Ports...)
	}
	for _, c := range pod.Spec.InitContainers {
		if c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways {
			ports = append(ports, c.Ports...)
		}
	}
	return slices.DeleteFunc(ports, func(p corev1.ContainerPort) bool { return p.Name == "" })
}
