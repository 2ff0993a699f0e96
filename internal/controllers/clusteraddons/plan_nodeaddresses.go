// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
)

// nodeObjects shows the kinds of the load balancer on the nodes' addresses. Callers must not change them.
var nodeObjects = sync.OnceValue(func() []*unstructured.Unstructured { return parse(manifests.NodeAddresses(manifests.NodeConfig{})) })

func isOfNodeBalancer(object metav1.PartialObjectMetadata) bool {
	return strings.HasPrefix(object.Name, addons.NodeBalancer)
}

// only returns the objects that pass a test.
func only(objects []metav1.PartialObjectMetadata, keep func(metav1.PartialObjectMetadata) bool) []metav1.PartialObjectMetadata {
	return slices.DeleteFunc(slices.Clone(objects), func(object metav1.PartialObjectMetadata) bool { return !keep(object) })
}

// leaveNodeAddresses returns the next step of a removal; none when it is done. The controller goes first, because it would write the
// statuses again. The policies go last, because they guard the Services that still have addresses.
func (a addon) leaveNodeAddresses(loss plan.Loss) (actions []plan.Action) {
	const reason = "Services do not use the addresses of the nodes any more"
	ours := only(a.Objects, isOfNodeBalancer)
	controller := only(ours, func(object metav1.PartialObjectMetadata) bool {
		return !strings.HasPrefix(object.Kind, "ValidatingAdmissionPolicy")
	})
	actions = a.deleteAll(controller, reason, loss)
	if len(actions) > 0 {
		return actions
	}
	for _, service := range a.NodeBalancing.Served {
		intent := plan.IntentFor(corev1.SchemeGroupVersion.WithKind("Service"), &service)
		actions = append(actions, plan.Apply{Object: intent, Subresource: "status", Aspect: addons.NodeAspect, Cluster: a.cluster, Reason: reason})
	}
	if len(actions) > 0 {
		return actions
	}
	return a.deleteAll(ours, reason, loss)
}

// nodeAddressesEnd is false while the present state must stay: for a setting with a mistake, and until MetalLB can take over.
func nodeAddressesEnd(s Snapshot, found Found) bool {
	switch cluster := s.Cluster; {
	case !addons.Selected(cluster, addons.LoadBalancer):
		return losses.Allowed(losses.OfAddon(cluster, addons.LoadBalancer))
	case found.Rival != "":
		return true
	case addons.OnNodeAddresses(cluster):
		return false
	case addons.Addresses(cluster) == "":
		return effective.Of(cluster).Addresses.Err == nil
	}
	return !found.ImagesUnknown && found.MissingImage == "" && poolProblem(s).entry.State == ""
}

// serveNodeAddresses first removes MetalLB, which would erase the addresses of the nodes.
func (a addon) serveNodeAddresses(s Snapshot) step {
	metalLB := only(a.Objects, func(object metav1.PartialObjectMetadata) bool { return !isOfNodeBalancer(object) })
	if actions := a.deleteAll(metalLB, "Services use the addresses of the nodes", losses.OfAddon(s.Cluster, a.name)); len(actions) > 0 {
		return step{actions: actions}
	}
	config := manifests.NodeConfig{Hosts: nodeHosts(s, a.NodeBalancing.Written)}
	config.Reserved = reservedPorts(s, a.NodeBalancing, config.Hosts)
	objects := parse(manifests.NodeAddresses(config))
	present := Found{Objects: only(a.Objects, isOfNodeBalancer)}
	hasRole := slices.ContainsFunc(present.Objects, func(object metav1.PartialObjectMetadata) bool { return object.Name == addons.HostPortsRole })
	if present.runs() && !hasRole { // an update of Slipway widens no rights
		objects = slices.DeleteFunc(objects, func(object *unstructured.Unstructured) bool { return object.GetName() == addons.HostPortsRole })
	}
	next := a.install(objects)
	next.entry.Warning = plan.JoinFirst(a.NodeBalancing.Refused, 3, ". ")
	return next
}

// nodeHosts keeps the entry of a Node whose Host is missing, as after a restore of the management cluster, because its SSH server is not.
func nodeHosts(s Snapshot, written manifests.NodeConfig) map[string]manifests.NodeHost {
	all := map[string]manifests.NodeHost{}
	for _, node := range s.Nodes {
		if last, known := written.Hosts[hosts.HostOfNode(&node)]; known {
			all[hosts.HostOfNode(&node)] = last
		}
	}
	for _, host := range s.Hosts {
		entry := manifests.NodeHost{SSHPort: cmp.Or(host.Spec.Port, 22)}
		// An address that several Hosts have is that of a router, which forwards only some ports.
		shared := slices.ContainsFunc(s.Hosts, func(other hostsv1.Host) bool {
			return other.Name != host.Name && other.Spec.Address == host.Spec.Address
		})
		if address, err := netip.ParseAddr(host.Spec.Address); err == nil && address.IsGlobalUnicast() && !shared {
			entry.Address = address.String()
		}
		all[host.Name] = entry
	}
	return all
}

// reservedPorts returns the ports on which the nodes themselves answer. A Service with one of them would get their traffic.
func reservedPorts(s Snapshot, found NodeBalancing, known map[string]manifests.NodeHost) (list []manifests.ReservedPorts) {
	addRange := func(protocol string, first, last int32, use string) {
		covered := func(r manifests.ReservedPorts) bool {
			return r.Protocol == protocol && r.First <= first && last <= r.Last
		}
		if first > 0 && !slices.ContainsFunc(list, covered) {
			list = append(list, manifests.ReservedPorts{Protocol: protocol, First: first, Last: last, Use: use})
		}
	}
	add := func(protocol, use string, ports ...int32) {
		for _, port := range slices.Sorted(slices.Values(ports)) {
			addRange(protocol, port, port, use)
		}
	}
	add("TCP", "SSH", 22)
	for _, name := range slices.Sorted(maps.Keys(known)) {
		add("TCP", "SSH", known[name].SSHPort)
	}
	add("TCP", "the Kubernetes API", append([]int32{hosts.APIServerPort(s.Cluster)}, found.APIPorts...)...)
	addRange("TCP", 2379, 2381, "etcd")
	addRange("TCP", 10248, 10259, "the kubelet, kube-proxy and the control plane")
	for _, node := range s.Nodes {
		add("TCP", "the kubelet", node.Status.DaemonEndpoints.KubeletEndpoint.Port)
	}
	addRange("TCP", 10280, 10287, "moves of volumes")
	add("UDP", "the Pod network", 8483, 8484, 10283, found.TunnelPort)
	for _, protocol := range []string{"TCP", "UDP"} { // after a change to MetalLB, an old rule may outlast the start of its speakers
		add(protocol, "the add-on load-balancer", 7947)
	}
	if found.OwnNetwork { // the defaults of Calico, Cilium and Flannel
		add("TCP", "the Pod network", 179, 4240, 4244, 5473)
		add("UDP", "the Pod network", 4789, 6081, 8472, 51820, 51821, 51871)
	}
	add("UDP", "DHCP", 68, 546)
	nodePorts := cmp.Or(found.NodePorts, [2]int32{30000, 32767})
	for _, protocol := range []string{"TCP", "UDP", "SCTP"} {
		addRange(protocol, nodePorts[0], nodePorts[1], "NodePorts")
	}
	return list
}
