// SPDX-License-Identifier: Apache-2.0

package main

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// addEdge adds a Pod whose hostPort 80 leads to its port 8080.
func (s *balancerState) addEdge(changes ...func(*corev1.Pod, *corev1.ContainerPort)) {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "edge", Labels: map[string]string{"app": "edge"}}}
	pod.Spec.Containers = []corev1.Container{{Ports: []corev1.ContainerPort{{Name: "http", HostPort: 80, ContainerPort: 8080, Protocol: corev1.ProtocolTCP}}}}
	for _, change := range changes {
		change(pod, &pod.Spec.Containers[0].Ports[0])
	}
	s.hostPorts = hostPortsOf(pod)
}

func TestBalancerHostPorts(t *testing.T) {
	const served, taken = "web Served all", "web PortTaken"
	with := func(change func(*corev1.Pod, *corev1.ContainerPort)) func(*balancerState) {
		return func(s *balancerState) { s.addEdge(change) }
	}
	leading := func(namespace string, target intstr.IntOrString) func(*balancerState) {
		return func(s *balancerState) {
			s.addEdge(func(pod *corev1.Pod, _ *corev1.ContainerPort) { pod.Namespace = namespace })
			s.services[0].Spec.Selector, s.services[0].Spec.Ports[0].TargetPort = map[string]string{"app": "edge"}, target
		}
	}
	checkBalancer(t, []balancerCase{
		{"the Pod is first", func(s *balancerState) { s.addEdge() }, taken},
		{"the Service is first", func(s *balancerState) { s.settle(); s.addEdge() }, served},
		{"a Service without Nodes is first", func(s *balancerState) { s.keepLocal(); s.settle(); s.addEdge() }, "web NoNode"},
		{"an edit steals nothing", func(s *balancerState) { s.setPorts(0, 443); s.settle(); s.addEdge(); s.setPorts(0, 443, 80) }, taken},
		{"the Pod leaves", func(s *balancerState) { s.addEdge(); s.settle(); s.hostPorts = nil }, served},
		{"UDP", with(func(_ *corev1.Pod, port *corev1.ContainerPort) { port.Protocol = corev1.ProtocolUDP }), served},
		{"loopback", with(func(_ *corev1.Pod, port *corev1.ContainerPort) { port.HostIP = "127.0.0.1" }), served},
		{"a finished Pod", with(func(pod *corev1.Pod, _ *corev1.ContainerPort) { pod.Status.Phase = corev1.PodFailed }), served},
		{"a sidecar", with(func(pod *corev1.Pod, _ *corev1.ContainerPort) {
			pod.Spec.Containers[0].RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
			pod.Spec.Containers, pod.Spec.InitContainers = nil, pod.Spec.Containers
		}), taken},
		{"its own Pod", leading("shop", intstr.FromInt32(8080)), served},
		{"its own Pod, by name", leading("shop", intstr.FromString("http")), served},
		{"another port of its own Pod", leading("shop", intstr.FromInt32(9090)), taken},
		{"equal labels in another namespace", leading("other", intstr.FromInt32(8080)), taken},
	})
}

func TestLaterHostPortGetsAWarning(t *testing.T) {
	first, later := threeServers(), threeServers()
	first.addEdge()
	first.settle()
	later.settle()
	later.addEdge()
	if events := later.hiddenPods(); len(first.hiddenPods()) > 0 || len(events) != 1 || !strings.Contains(events[0].Message, "shop/web has port 80/TCP") {
		t.Errorf("got %v and %v", first.hiddenPods(), events)
	}
}

func TestRefusedServiceNeedsNoListOfPods(t *testing.T) {
	s := threeServers()
	s.setPorts(0, 443)
	s.settle()
	s.addService("ssh", 22)
	s.addService("both", 80, 443)
	s.settle()
	needsPods := s.grantsPort()
	s.addEdge()
	if needsPods || slices.ContainsFunc(planBalancer(*s), func(v serviceStatus) bool { return !v.isCurrent() }) {
		t.Errorf("Pods are needed: %t; with them, the result is %s", needsPods, s.settle())
	}
	s.addService("waiting", 80)
	s.settle()
	if !s.grantsPort() {
		t.Error("a Service that waits for the port of a Pod would get it in a pass without Pods")
	}
}
