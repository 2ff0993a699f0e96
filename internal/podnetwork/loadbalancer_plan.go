// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// These names are also in deploy/addons/node-addresses.yaml and internal/model/addons.
const (
	// balancerManager is shared with Slipway's controller of add-ons, which removes all of its fields with one empty apply.
	balancerManager = "slipway-addons-node-addresses"
	// servedCondition on a Service says whether it has the addresses of the nodes, or why it has none.
	servedCondition = "slipway.dev/Served"
	// heldCondition on a Service lists its ports on the nodes in its message. They stay its own while it has no address, and across restarts.
	heldCondition = "slipway.dev/HoldsPorts"

	reasonServed, reasonNoNode            = "Served", "NoNode"
	reasonReserved, reasonTaken           = "PortReserved", "PortTaken"
	reasonIPVS, reasonUnguarded, probeTag = "ProxyModeIPVS", "PolicyMissing", "Probe"
)

// proxyRestartTime is the time in which each kube-proxy gets a changed ConfigMap from its kubelet, and restarts.
const proxyRestartTime = 3 * time.Minute

// balancerConfig is the ConfigMap that Slipway's controller of add-ons writes.
type balancerConfig struct {
	Reserved []reservedPorts
	// Hosts are by their names, which the provider IDs of their Nodes contain.
	Hosts map[string]struct{ Address string }
}

type reservedPorts struct {
	Protocol    corev1.Protocol
	First, Last int32
	Use         string
}

// balancerState is all that a pass has read.
type balancerState struct {
	now      time.Time
	config   balancerConfig
	services []corev1.Service
	nodes    []corev1.Node
	// endpoints are by NAMESPACE/NAME, for the Services with externalTrafficPolicy Local.
	endpoints map[string][]discoveryv1.Endpoint
	// hostPorts are current if grantsPort is true.
	hostPorts []podPort
	// ipvs is the mode in kube-proxy's ConfigMap, which was last written at proxyChanged.
	ipvs         bool
	proxyChanged time.Time
}

// serviceStatus is the status that a Service should have. Without a reason, it has no fields of this controller.
type serviceStatus struct {
	service         *corev1.Service
	addresses, held []string
	reason, message string
}

func serviceKey(service *corev1.Service) string { return service.Namespace + "/" + service.Name }

func portName(port corev1.ServicePort) string { return fmt.Sprintf("%d/%s", port.Port, port.Protocol) }

// isBalanced is false for a Service with a class, and for one to which another controller has given an address. The addresses of the
// add-on's MetalLB are replaced.
func isBalanced(service *corev1.Service) bool {
	foreign := func(entry metav1.ManagedFieldsEntry) bool {
		return entry.FieldsV1 != nil && strings.Contains(string(entry.FieldsV1.GetRawBytes()), `"f:ingress"`) &&
			entry.Manager != balancerManager && entry.Manager != "metallb-controller" && !strings.HasPrefix(entry.Manager, "kubectl")
	}
	return service.Spec.Type == corev1.ServiceTypeLoadBalancer && service.Spec.LoadBalancerClass == nil &&
		(len(service.Status.LoadBalancer.Ingress) == 0 || !slices.ContainsFunc(service.ManagedFields, foreign))
}

func conditionOf(service *corev1.Service, conditionType string) metav1.Condition {
	return *cmp.Or(meta.FindStatusCondition(service.Status.Conditions, conditionType), &metav1.Condition{})
}

func heldPorts(service *corev1.Service) []string {
	return strings.Fields(conditionOf(service, heldCondition).Message)
}

func listedAddresses(service *corev1.Service) (addresses []string) {
	for _, ingress := range service.Status.LoadBalancer.Ingress {
		addresses = append(addresses, ingress.IP)
	}
	return addresses
}

// planBalancer depends only on the state, so that all replicas agree. A Service keeps the ports that it holds, and the oldest one gets a
// free port. Services without addresses come first in the result, so that a port is given up before another Service gets it.
func planBalancer(s balancerState) (statuses []serviceStatus) {
	var balanced []*corev1.Service
	for i := range s.services {
		if service := &s.services[i]; isBalanced(service) {
			balanced = append(balanced, service)
		} else if conditionOf(service, servedCondition).Type != "" {
			statuses = append(statuses, serviceStatus{service: service})
		}
	}
	slices.SortFunc(balanced, func(a, b *corev1.Service) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(serviceKey(a), serviceKey(b)))
	})
	holders := map[string]string{}
	for _, service := range balanced {
		for _, port := range service.Spec.Ports {
			if name := portName(port); holders[name] == "" && slices.Contains(heldPorts(service), name) {
				holders[name] = serviceKey(service)
			}
		}
	}
	for _, service := range balanced {
		statuses = append(statuses, s.judge(service, holders))
	}
	slices.SortStableFunc(statuses, func(a, b serviceStatus) int { return min(len(a.addresses), 1) - min(len(b.addresses), 1) })
	return statuses
}

// judge adds the ports of an accepted Service to holders.
func (s balancerState) judge(service *corev1.Service, holders map[string]string) serviceStatus {
	v, held := serviceStatus{service: service}, map[string]bool{}
	v.reason, v.message = s.refusal(service, holders)
	for _, port := range service.Spec.Ports {
		if name := portName(port); v.reason == "" || holders[name] == serviceKey(service) {
			holders[name], held[name] = serviceKey(service), true
		}
	}
	v.held = slices.Sorted(maps.Keys(held))
	if v.reason != "" {
		return v
	}
	v.addresses, v.reason, v.message = s.addressesOf(service), reasonServed, "the Service answers on the addresses of the Nodes"
	switch {
	case len(v.addresses) > 0:
	case service.Spec.ExternalTrafficPolicy == corev1.ServiceExternalTrafficPolicyLocal:
		v.reason, v.message = reasonNoNode, "externalTrafficPolicy is Local, and no Node that serves load balancers has a ready Pod of the Service"
	default:
		v.reason = reasonNoNode
		v.message = "no Ready Node has an address of the Service's IP family and lacks the label " + corev1.LabelNodeExcludeBalancers
	}
	return v
}

func (s balancerState) refusal(service *corev1.Service, holders map[string]string) (reason, message string) {
	if s.ipvs || conditionOf(service, servedCondition).Reason == reasonIPVS && s.now.Sub(s.proxyChanged) < proxyRestartTime {
		return reasonIPVS, "in the mode ipvs, kube-proxy would give each node the addresses of all others; " +
			"set the mode iptables or nftables in the ConfigMap kube-system/kube-proxy, and wait three minutes"
	}
	for _, port := range service.Spec.Ports {
		for _, r := range s.config.Reserved {
			if r.Protocol == port.Protocol && r.First <= port.Port && port.Port <= r.Last {
				return reasonReserved, fmt.Sprintf("the nodes need port %s for %s; give the Service another port", portName(port), r.Use)
			}
		}
	}
	for _, port := range service.Spec.Ports {
		if holder := holders[portName(port)]; holder != "" && holder != serviceKey(service) {
			return reasonTaken, fmt.Sprintf("Service %s has port %s on the nodes' addresses; choose another port, or put both behind one Ingress",
				holder, portName(port))
		}
	}
	// Pods come last, so that the other refusals read the same without a list of Pods. A later Pod takes no address from a Service.
	for _, port := range service.Spec.Ports {
		if rivals := s.rivalsFor(service, port); len(rivals) > 0 && holders[portName(port)] == "" {
			return reasonTaken, fmt.Sprintf("Pod %s has port %s as its hostPort; choose another port, or remove that hostPort", rivals[0].key(), portName(port))
		}
	}
	return "", ""
}

// isCurrent reports whether the Service has this status.
func (v serviceStatus) isCurrent() bool {
	served := conditionOf(v.service, servedCondition)
	return served.Reason == v.reason && served.Message == v.message &&
		slices.Equal(heldPorts(v.service), v.held) && slices.Equal(listedAddresses(v.service), v.addresses)
}

// isRefusal is true if a user must act.
func (v serviceStatus) isRefusal() bool {
	return v.reason != "" && v.reason != reasonServed && v.reason != reasonNoNode
}

// status returns the fields to apply. An empty list of addresses is explicit, to replace those of MetalLB.
func (v serviceStatus) status(now time.Time) map[string]any {
	condition := func(conditionType string, isTrue bool, reason, message string) metav1.Condition {
		c := metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: reason, Message: message, LastTransitionTime: metav1.NewTime(now)}
		if isTrue {
			c.Status = metav1.ConditionTrue
		}
		if last := conditionOf(v.service, conditionType); last.Status == c.Status {
			c.LastTransitionTime = last.LastTransitionTime
		}
		return c
	}
	ingress := []corev1.LoadBalancerIngress{}
	for _, address := range v.addresses {
		ingress = append(ingress, corev1.LoadBalancerIngress{IP: address, IPMode: new(corev1.LoadBalancerIPModeVIP)})
	}
	return map[string]any{"loadBalancer": map[string]any{"ingress": ingress}, "conditions": []metav1.Condition{
		condition(servedCondition, len(v.addresses) > 0, v.reason, v.message),
		condition(heldCondition, len(v.held) > 0, "Ports", strings.Join(v.held, " ")),
	}}
}
