// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

const (
	// rangesAnnotation is the older form of loadBalancerSourceRanges. It counts only without that field.
	rangesAnnotation = "service.beta.kubernetes.io/load-balancer-source-ranges"
	// servedCondition on a Service says whether it has the addresses of the nodes, or why it has none.
	servedCondition = "slipway.dev/Served"
	// heldCondition on a Service lists its ports on the nodes in its message. They stay its own while it has no address, and across restarts.
	heldCondition = "slipway.dev/HoldsPorts"
)

// service has the fields of a Service of the type LoadBalancer that decide who may reach it.
type service struct {
	Metadata struct {
		Namespace, Name string
		Annotations     map[string]string
	}
	Spec struct {
		LoadBalancerClass        string
		LoadBalancerSourceRanges []string
		HealthCheckNodePort      uint16
		Ports                    []struct {
			Protocol       string
			Port, NodePort uint16
		}
	}
	Status struct {
		LoadBalancer struct{ Ingress []struct{} }
		Conditions   []struct{ Type, Status, Message string }
	}
}

// restriction lets only some clients reach the ports of a Service on the node's addresses.
type restriction struct {
	Service string
	Ports   []port
	Clients []netip.Prefix
}

type port struct {
	Protocol string
	Number   uint16
}

func (s service) key() string { return s.Metadata.Namespace + "/" + s.Metadata.Name }

func (s service) condition(kind string) (status, value string) {
	for _, c := range s.Status.Conditions {
		if c.Type == kind {
			return c.Status, c.Message
		}
	}
	return "", ""
}

// restriction has no ports if everybody may reach the Service, or if another load balancer has it, which needs its NodePorts. With
// includeNew, it does not wait for the Service's first status, because kube-proxy does not either.
func (s service) restriction(includeNew bool) restriction {
	r := restriction{Service: s.key()}
	served, _ := s.condition(servedCondition)
	isNew := s.Spec.LoadBalancerClass == "" && len(s.Status.LoadBalancer.Ingress) == 0
	clients, limited := s.clients()
	if !limited || served == "" && !(includeNew && isNew) {
		return r
	}
	r.Clients = clients
	_, held := s.condition(heldCondition)
	add := func(protocol string, number uint16) {
		if number != 0 {
			r.Ports = append(r.Ports, port{protocol, number})
		}
	}
	for _, p := range s.Spec.Ports {
		// A port that the Service only asks for may be that of SSH, or of another Service.
		if served == "True" && slices.Contains(strings.Fields(held), fmt.Sprintf("%d/%s", p.Port, p.Protocol)) {
			add(p.Protocol, p.Port)
		}
		add(p.Protocol, p.NodePort)
	}
	add("TCP", s.Spec.HealthCheckNodePort)
	return r
}

// clients returns the permitted ranges. A text that is no range permits nobody.
func (s service) clients() (ranges []netip.Prefix, limited bool) {
	texts := s.Spec.LoadBalancerSourceRanges
	if annotated := strings.TrimSpace(s.Metadata.Annotations[rangesAnnotation]); len(texts) == 0 && annotated != "" {
		texts = strings.Split(annotated, ",")
	}
	for _, text := range texts {
		if prefix, err := netip.ParsePrefix(strings.TrimSpace(text)); err == nil {
			ranges = append(ranges, prefix.Masked())
		}
	}
	// Charts write 0.0.0.0/0 for "everybody", also for a Service with both families.
	everybody := slices.Contains(ranges, netip.PrefixFrom(netip.IPv4Unspecified(), 0)) &&
		!slices.ContainsFunc(ranges, func(prefix netip.Prefix) bool { return prefix.Addr().Is6() })
	return ranges, len(texts) > 0 && !everybody
}

// restrictionsOf returns them in a fixed order.
func restrictionsOf(services map[string]service, includeNew bool) (all []restriction) {
	for _, s := range services {
		if r := s.restriction(includeNew); len(r.Ports) > 0 {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, byService)
	return all
}

func byService(a, b restriction) int { return cmp.Compare(a.Service, b.Service) }
