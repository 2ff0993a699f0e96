// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/netip"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
)

// podsInterval applies while no Service can get a further port. A list of Pods then serves only for warnings.
const podsInterval = time.Minute

// podPort is a hostPort of a Pod.
type podPort struct {
	corev1.ContainerPort
	namespace, pod string
	uid            types.UID
	labels         labels.Set
}

func (p podPort) key() string { return p.namespace + "/" + p.pod }

// hostPortsOf also counts a Pod that waits for a Node, and the ports of a Pod with hostNetwork, which the API server makes host ports.
func hostPortsOf(pod *corev1.Pod) (ports []podPort) {
	if pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return nil
	}
	sidecars := slices.DeleteFunc(slices.Clone(pod.Spec.InitContainers), func(c corev1.Container) bool { return c.RestartPolicy == nil })
	for _, container := range slices.Concat(pod.Spec.Containers, sidecars) {
		for _, port := range container.Ports {
			address, _ := netip.ParseAddr(port.HostIP) // most have none
			if port.HostPort != 0 && !address.IsLoopback() {
				ports = append(ports, podPort{port, pod.Namespace, pod.Name, pod.UID, pod.Labels})
			}
		}
	}
	return ports
}

// rivalsFor returns the host ports whose traffic a port of a Service would take. Those to which the Service itself leads lose none;
// the charts of some Ingress controllers have both.
func (s balancerState) rivalsFor(service *corev1.Service, port corev1.ServicePort) (rivals []podPort) {
	selector := labels.SelectorFromSet(service.Spec.Selector)
	for _, p := range s.hostPorts {
		if p.HostPort != port.Port || p.Protocol != port.Protocol {
			continue
		}
		selected := p.namespace == service.Namespace && !selector.Empty() && selector.Matches(p.labels)
		targeted := port.TargetPort.IntVal == p.ContainerPort.ContainerPort || p.Name != "" && port.TargetPort.StrVal == p.Name
		if !selected || !targeted {
			rivals = append(rivals, p)
		}
	}
	return rivals
}

// grantsPort reports whether a Service gets a further port unless a Pod has it. A Service that stays refused for another reason must not
// cause a list of all Pods in each pass.
func (s balancerState) grantsPort() bool {
	s.hostPorts = nil
	return slices.ContainsFunc(planBalancer(s), func(v serviceStatus) bool {
		return slices.ContainsFunc(v.held, func(port string) bool { return !slices.Contains(heldPorts(v.service), port) })
	})
}

// readHostPorts reads in pages, and keeps no Pod. A cluster from an earlier version lacks the right, and continues without host ports.
func (b *balancer) readHostPorts(ctx context.Context, s *balancerState) error {
	if !s.grantsPort() && s.now.Sub(b.podsRead) < podsInterval {
		return nil
	}
	b.podsRead = s.now
	for next := ""; ; {
		pods := &corev1.PodList{}
		switch err := limited(b.api.Get()).Resource("pods").Param("limit", "250").Param("continue", next).Do(ctx).Into(pods); {
		case apierrors.IsForbidden(err):
			return nil
		case err != nil:
			return fmt.Errorf("list Pods: %w", err)
		}
		for i := range pods.Items {
			s.hostPorts = append(s.hostPorts, hostPortsOf(&pods.Items[i])...)
		}
		next = pods.Continue
		if next == "" {
			return nil
		}
	}
}

// hiddenPods returns a warning for each hostPort that has come after a Service. Its name is the same in each pass and replica.
func (s balancerState) hiddenPods() (events []*corev1.Event) {
	for i := range s.services {
		service := &s.services[i]
		for _, port := range service.Spec.Ports {
			if !isBalanced(service) || !slices.Contains(heldPorts(service), portName(port)) {
				continue
			}
			for _, p := range s.rivalsFor(service, port) {
				name := fmt.Sprintf("host-port.%.12x", sha256.Sum256(fmt.Append(nil, p.uid, portName(port))))
				events = append(events, &corev1.Event{
					ObjectMeta:     metav1.ObjectMeta{Namespace: p.namespace, Name: name},
					InvolvedObject: corev1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: p.namespace, Name: p.pod, UID: p.uid},
					Type:           corev1.EventTypeWarning, Reason: reasonTaken, Source: corev1.EventSource{Component: balancerName},
					Message:        fmt.Sprintf("Service %s has port %s on the nodes' addresses, and keeps it; choose another hostPort", serviceKey(service), portName(port)),
					FirstTimestamp: metav1.NewTime(s.now), LastTimestamp: metav1.NewTime(s.now), Count: 1,
				})
			}
		}
	}
	return events
}

func (b *balancer) warnHiddenPods(ctx context.Context, s balancerState) {
	for _, event := range s.hiddenPods() {
		err := limited(b.api.Post()).Namespace(event.Namespace).Resource("events").Body(event).Do(ctx).Error()
		if err != nil && !apierrors.IsAlreadyExists(err) {
			b.log.Warn("create an event", "pod", event.Namespace+"/"+event.InvolvedObject.Name, "error", err)
		}
	}
}
