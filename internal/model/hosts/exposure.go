// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

const (
	// PortsRequest begins a value of hostsv1.CheckAnnotation that also asks which ports answer from outside.
	PortsRequest = "ports-"
	// OpenPortsCondition on a Host has the answer for people. It lasts until the next check, or a change of the Host.
	OpenPortsCondition = "OpenPorts"
)

// OpenPorts returns the lines that answer a Host's present request; nothing if there are none.
func OpenPorts(host *hostsv1.Host) string {
	found := conditions.Find(host.Status.Conditions, OpenPortsCondition)
	if found == nil || host.Status.Checked != host.Annotations[hostsv1.CheckAnnotation] {
		return ""
	}
	return found.Message
}

// Port is a port on the addresses of a host.
type Port struct {
	Protocol corev1.Protocol
	Number   int32
}

// Uses names the owner of each port of a host.
type Uses map[Port]string

// add keeps the first use of a port.
func (u Uses) add(protocol corev1.Protocol, number int32, use string) {
	if port := (Port{protocol, number}); number != 0 && u[port] == "" {
		u[port] = use
	}
}

// AddForwarded adds the ports that a node forwards. They get the packets before any program that listens there. pods run on that node.
func (u Uses) AddForwarded(host *hostsv1.Host, services []corev1.Service, pods []corev1.Pod) {
	isOwn := func(address string) bool {
		return address == host.Spec.Address || address == NodeAddress(host.Status.System).Addr().String()
	}
	for _, service := range services {
		name := "Service " + service.Namespace + "/" + service.Name
		onHost := slices.ContainsFunc(service.Spec.ExternalIPs, isOwn) ||
			slices.ContainsFunc(service.Status.LoadBalancer.Ingress, func(ingress corev1.LoadBalancerIngress) bool { return isOwn(ingress.IP) })
		for _, port := range service.Spec.Ports {
			if onHost {
				u.add(port.Protocol, port.Port, name)
			}
			u.add(port.Protocol, port.NodePort, "NodePort of "+name)
		}
		u.add(corev1.ProtocolTCP, service.Spec.HealthCheckNodePort, "health check of "+name)
	}
	for _, pod := range pods {
		// The programs of a Pod with hostNetwork listen by themselves.
		if pod.Spec.HostNetwork || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
			continue
		}
		for _, container := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
			for _, port := range container.Ports {
				u.add(port.Protocol, port.HostPort, "hostPort of Pod "+pod.Namespace+"/"+pod.Name)
			}
		}
	}
}

// AddListeners takes the name of the program for each TCP port; it is empty if it is unknown.
func (u Uses) AddListeners(programs map[int32]string) {
	known := map[string]string{"": "another program", "sshd": "SSH", "kube-apiserver": "the Kubernetes API"}
	for number, program := range programs {
		u.add(corev1.ProtocolTCP, number, cmp.Or(known[program], "the program "+program))
	}
}

// Exposure is the result of connections to a Host from the side of the management cluster.
type Exposure struct {
	Uses Uses
	// Open are the TCP ports that have answered.
	Open []int32
	// Gaps explain why ports were not tried.
	Gaps []string
}

// ToTry returns the TCP ports. Other protocols need not answer a stranger, so silence would prove nothing.
func (u Uses) ToTry() (numbers []int32) {
	for port := range u {
		if port.Protocol == corev1.ProtocolTCP {
			numbers = append(numbers, port.Number)
		}
	}
	slices.Sort(numbers)
	return numbers
}

// Text returns the message of OpenPortsCondition.
func (e Exposure) Text(host *hostsv1.Host) string {
	from := "the management cluster"
	if host.Spec.Jump != nil {
		from = "the jump host " + host.Spec.Jump.Address
	}
	lines := []string{fmt.Sprintf("these ports of %s answer from outside, as seen from %s:", host.Spec.Address, from)}
	var untried []string
	byNumber := func(a, b Port) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.Protocol, b.Protocol))
	}
	for _, port := range slices.SortedFunc(maps.Keys(e.Uses), byNumber) {
		line := fmt.Sprintf("%-11s %s", fmt.Sprintf("%d/%s", port.Number, port.Protocol), e.Uses[port])
		if port.Protocol != corev1.ProtocolTCP {
			untried = append(untried, line+" (not tried: only TCP has to answer)")
		} else if slices.Contains(e.Open, port.Number) {
			lines = append(lines, line)
		}
	}
	return strings.Join(slices.Concat(lines, untried, e.Gaps), "\n")
}

// SharesAddress reports whether the address of a Host is that of a router, whose other ports may lead to other machines.
func SharesAddress(host *hostsv1.Host, all []hostsv1.Host) bool {
	return slices.ContainsFunc(all, func(other hostsv1.Host) bool {
		return other.Name != host.Name && other.Spec.Address == host.Spec.Address && other.Spec.Site == host.Spec.Site
	})
}
