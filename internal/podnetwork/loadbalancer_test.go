// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

var balancerTime = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

// threeServers has the control planes a, b and c, as kubeadm labels them, and the Service web with port 80.
func threeServers() *balancerState {
	s := &balancerState{now: balancerTime, config: balancerConfig{Reserved: []reservedPorts{{"TCP", 22, 22, "SSH"}, {"TCP", 30000, 32767, "NodePorts"}}}}
	for i, name := range []string{"a", "b", "c"} {
		s.nodes = append(s.nodes, corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{controlPlaneLabel: "", corev1.LabelNodeExcludeBalancers: ""}},
			Spec:       corev1.NodeSpec{ProviderID: "slipway://host-" + name + "/claim"},
			Status: corev1.NodeStatus{
				Addresses:  []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: fmt.Sprint("10.0.0.", i+1)}, {Type: corev1.NodeHostName, Address: name}},
				Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
			},
		})
	}
	s.addService("web", 80)
	return s
}

// addService adds a Service that is younger than the others.
func (s *balancerState) addService(name string, ports ...int32) *corev1.Service {
	s.services = append(s.services, corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, CreationTimestamp: metav1.Unix(int64(len(s.services)), 0)},
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer, IPFamilies: []corev1.IPFamily{corev1.IPv4Protocol}},
	})
	s.setPorts(len(s.services)-1, ports...)
	return &s.services[len(s.services)-1]
}

func (s *balancerState) setPorts(service int, ports ...int32) {
	s.services[service].Spec.Ports = nil
	for _, port := range ports {
		s.services[service].Spec.Ports = append(s.services[service].Spec.Ports, corev1.ServicePort{Port: port, Protocol: corev1.ProtocolTCP})
	}
}

// settle writes the statuses, and describes them in the order of the writes.
func (s *balancerState) settle() string {
	var lines []string
	for _, v := range planBalancer(*s) {
		if status := v.status(s.now); v.reason == "" {
			v.service.Status = corev1.ServiceStatus{}
		} else {
			v.service.Status.Conditions = status["conditions"].([]metav1.Condition)
			v.service.Status.LoadBalancer.Ingress = status["loadBalancer"].(map[string]any)["ingress"].([]corev1.LoadBalancerIngress)
		}
		lines = append(lines, strings.Join(slices.Concat([]string{v.service.Name, v.reason}, v.addresses), " "))
	}
	return strings.ReplaceAll(strings.Join(lines, "; "), "10.0.0.1 10.0.0.2 10.0.0.3", "all")
}

func (s *balancerState) silence(node int, since time.Duration) {
	s.nodes[node].Status.Conditions[0] = corev1.NodeCondition{
		Type: corev1.NodeReady, Status: corev1.ConditionUnknown, LastTransitionTime: metav1.NewTime(s.now.Add(-since)),
	}
}

func (s *balancerState) keepLocal(endpoints ...discoveryv1.Endpoint) {
	s.services[0].Spec.ExternalTrafficPolicy, s.endpoints = corev1.ServiceExternalTrafficPolicyLocal, map[string][]discoveryv1.Endpoint{"shop/web": endpoints}
}

func (s *balancerState) addressFrom(manager string) {
	s.services[0].Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "10.0.0.200"}}
	s.services[0].ManagedFields = []metav1.ManagedFieldsEntry{{Manager: manager, FieldsV1: metav1.NewFieldsV1(`{"f:ingress":{}}`)}}
}

type balancerCase struct {
	name    string
	prepare func(*balancerState)
	want    string
}

func checkBalancer(t *testing.T, cases []balancerCase) {
	for _, c := range cases {
		s := threeServers()
		c.prepare(s)
		if got := s.settle(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		slices.Reverse(s.services)
		slices.Reverse(s.nodes)
		if slices.ContainsFunc(planBalancer(*s), func(v serviceStatus) bool { return !v.isCurrent() }) {
			t.Errorf("%s: a second replica would write again", c.name)
		}
	}
}

func TestBalancerPorts(t *testing.T) {
	checkBalancer(t, []balancerCase{
		{"SSH", func(s *balancerState) { s.setPorts(0, 80, 22) }, "web PortReserved"},
		{"the end of a range", func(s *balancerState) { s.setPorts(0, 32767); s.addService("b", 32768) }, "web PortReserved; b Served all"},
		{"another protocol", func(s *balancerState) { s.addService("b", 22).Spec.Ports[0].Protocol = "UDP" }, "web Served all; b Served all"},
		{"the older wins", func(s *balancerState) { s.addService("b", 443, 80) }, "b PortTaken; web Served all"},
		{"a refused one blocks none", func(s *balancerState) { s.setPorts(0, 80, 22); s.addService("b", 80) }, "web PortReserved; b Served all"},
		{"an edit steals nothing", func(s *balancerState) { s.addService("b", 443); s.settle(); s.setPorts(0, 80, 443) }, "web PortTaken; b Served all"},
		{"a mistake loses no port", func(s *balancerState) {
			s.addService("b", 443)
			s.addService("c", 80)
			s.settle()
			s.setPorts(0, 80, 443)
			s.settle()
			s.setPorts(0, 80)
		}, "c PortTaken; web Served all; b Served all"},
		{"a restart of Pods loses no port", func(s *balancerState) { s.settle(); s.keepLocal(); s.addService("b", 80) }, "web NoNode; b PortTaken"},
		{"a port is given up", func(s *balancerState) { s.addService("b", 80); s.settle(); s.setPorts(0, 81) }, "web Served all; b Served all"},
		{"two replicas have raced", func(s *balancerState) { s.settle(); s.addService("b", 80).Status = s.services[0].Status }, "b PortTaken; web Served all"},
		{"a class", func(s *balancerState) { s.services[0].Spec.LoadBalancerClass = new("x"); s.addService("b", 80) }, "b Served all"},
		{"another type", func(s *balancerState) { s.settle(); s.services[0].Spec.Type = corev1.ServiceTypeNodePort }, "web "},
		{"after MetalLB", func(s *balancerState) { s.addressFrom("metallb-controller") }, "web Served all"},
		{"another controller", func(s *balancerState) { s.addressFrom("kube-vip") }, ""},
		{"IPVS", func(s *balancerState) { s.settle(); s.ipvs = true }, "web ProxyModeIPVS"},
		{"just after IPVS", func(s *balancerState) { s.ipvs = true; s.settle(); s.ipvs, s.proxyChanged = false, s.now }, "web ProxyModeIPVS"},
		{"long after IPVS", func(s *balancerState) {
			s.ipvs = true
			s.settle()
			s.ipvs, s.proxyChanged = false, s.now.Add(-time.Hour)
		}, "web Served all"},
	})
}

func TestBalancerAddresses(t *testing.T) {
	const withoutA = "web Served 10.0.0.2 10.0.0.3"
	on := func(node string, ready, serving bool) discoveryv1.Endpoint {
		return discoveryv1.Endpoint{NodeName: &node, Conditions: discoveryv1.EndpointConditions{Ready: &ready, Serving: &serving}}
	}
	checkBalancer(t, []balancerCase{
		{"an excluded worker", func(s *balancerState) { delete(s.nodes[0].Labels, controlPlaneLabel) }, withoutA},
		{"an excluded control plane", func(s *balancerState) { s.nodes[0].Labels[corev1.LabelNodeExcludeBalancers] = "true" }, withoutA},
		{"a joining Node", func(s *balancerState) { s.silence(0, time.Second) }, withoutA},
		{"a reboot", func(s *balancerState) { s.settle(); s.silence(0, 4*time.Minute) }, "web Served all"},
		{"a dead server", func(s *balancerState) { s.settle(); s.silence(0, 6*time.Minute) }, withoutA},
		{"local traffic", func(s *balancerState) { s.keepLocal(on("a", false, false), on("b", true, true), on("c", false, true)) }, withoutA},
		{"NAT", func(s *balancerState) {
			s.config.Hosts = map[string]struct{ Address string }{"host-a": {"203.0.113.9"}, "host-b": {"203.0.113.8"}, "host-c": {"203.0.113.7"}}
			s.nodes[1].Annotations = map[string]string{publicAddressAnnotation: "198.51.100.1"}
			s.nodes[2].Annotations = map[string]string{publicAddressAnnotation: "none"}
		}, "web Served 198.51.100.1 203.0.113.9 all"},
		{"one address twice", func(s *balancerState) { s.config.Hosts = map[string]struct{ Address string }{"host-a": {"10.0.0.1"}} }, "web Served all"},
		{"loopback", func(s *balancerState) { s.nodes[0].Status.Addresses[0].Address = "127.0.0.1" }, withoutA},
		{"another family", func(s *balancerState) { s.services[0].Spec.IPFamilies[0] = corev1.IPv6Protocol }, "web NoNode"},
	})
}
