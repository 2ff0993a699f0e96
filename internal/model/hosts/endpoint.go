// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// APIServerPort returns the port on which the API servers of a Cluster listen.
func APIServerPort(cluster *clusterv1.Cluster) int32 {
	return cmp.Or(fixed.Network(cluster).APIServerPort, 6443)
}

// Endpoint returns the endpoint of a cluster with its defaults. Its host is empty if neither object has one.
func Endpoint(cluster *clusterv1.Cluster, infrastructure hostsv1.HostClusterSpec) clusterv1.APIEndpoint {
	own, general := infrastructure.ControlPlaneEndpoint, cluster.Spec.ControlPlaneEndpoint
	return clusterv1.APIEndpoint{Host: cmp.Or(own.Host, general.Host), Port: cmp.Or(own.Port, general.Port, APIServerPort(cluster))}
}

// EndpointProblem returns why a new cluster cannot have its endpoint, with the next step; empty if it can. all are the Hosts of its
// namespace, and others the HostClusters that were there before it.
func EndpointProblem(cluster *clusterv1.Cluster, infrastructure hostsv1.HostClusterSpec, all []hostsv1.Host, others []hostsv1.HostCluster) string {
	endpoint := Endpoint(cluster, infrastructure)
	if endpoint.Host == "" {
		return "the endpoint is missing; set spec.controlPlaneEndpoint.host to a free address in the hosts' network, to that of your load balancer, " +
			"or to a name for the endpointType Name"
	}
	if general := cluster.Spec.ControlPlaneEndpoint; general.IsValid() && general != endpoint {
		return fmt.Sprintf("Cluster %s has another spec.controlPlaneEndpoint; set the endpoint in one place", cluster.Name)
	}
	all = AtSite(all, infrastructure.Site)
	virtual := infrastructure.EndpointType != hostsv1.EndpointLoadBalancer
	for _, other := range others {
		if other.Spec.Site != infrastructure.Site {
			continue
		}
		taken := other.Spec.ControlPlaneEndpoint
		if taken == endpoint || taken.Host == endpoint.Host && (virtual || other.Spec.EndpointType != hostsv1.EndpointLoadBalancer) {
			if other.Namespace != cluster.Namespace {
				return fmt.Sprintf("a cluster in another namespace has the endpoint %s; choose another address", endpoint.Host)
			}
			return fmt.Sprintf("HostCluster %s has the endpoint %s; choose another address", other.Name, endpoint.Host)
		}
	}
	if !virtual {
		return ""
	}
	address, err := netip.ParseAddr(endpoint.Host)
	ofHost, named := infrastructure.EndpointType == hostsv1.EndpointHost, infrastructure.EndpointType == hostsv1.EndpointName
	isUnicastIPv4 := err == nil && address.Is4() && address.IsGlobalUnicast()
	if !ofHost && !named && !isUnicastIPv4 {
		return fmt.Sprintf("a virtual IP must be an IPv4 address of the hosts' network, not %q; "+
			"for a load balancer set spec.endpointType to LoadBalancer, or to Name for the control planes' own addresses",
			endpoint.Host)
	}
	if port := APIServerPort(cluster); endpoint.Port != port {
		return fmt.Sprintf("the API servers listen on port %d, not %d; set spec.clusterNetwork.apiServerPort of the Cluster to the endpoint's", port, endpoint.Port)
	}
	if named {
		return cmp.Or(NameProblem(endpoint.Host), nameOfHost(endpoint.Host, all))
	}
	if ofHost {
		if slices.ContainsFunc(all, func(host hostsv1.Host) bool { return isAt(&host, endpoint.Host) }) {
			return ""
		}
		return fmt.Sprintf("no Host has the IPv4 address %q; correct spec.controlPlaneEndpoint.host, or remove it to get any free Host", endpoint.Host)
	}
	return cmp.Or(noCarrier(cluster, address, all), takenAddress(address, all))
}

// VirtualIPOfHost reports whether the endpoint of a cluster is a virtual IP that one of the Hosts has as its own address.
func VirtualIPOfHost(cluster *clusterv1.Cluster, infrastructure hostsv1.HostClusterSpec, all []hostsv1.Host) bool {
	address, err := netip.ParseAddr(Endpoint(cluster, infrastructure).Host)
	otherTypes := []hostsv1.EndpointType{hostsv1.EndpointLoadBalancer, hostsv1.EndpointHost, hostsv1.EndpointName}
	return err == nil && !slices.Contains(otherTypes, infrastructure.EndpointType) &&
		slices.ContainsFunc(AtSite(all, infrastructure.Site), func(host hostsv1.Host) bool { return hasAddress(&host, address) })
}

func hasAddress(host *hostsv1.Host, address netip.Addr) bool {
	return host.Spec.Address == address.String() || addressNear(host.Status.System, address).Addr() == address
}

func takenAddress(address netip.Addr, all []hostsv1.Host) string {
	for i := range all {
		network := addressNear(all[i].Status.System, address)
		if hasAddress(&all[i], address) {
			return fmt.Sprintf("%s is the address of Host %s; a virtual IP must be free", address, all[i].Name)
		}
		firstOrLast := address == network.Masked().Addr() || !network.Contains(address.Next())
		if network.Contains(address) && network.Bits() < 31 && firstOrLast {
			return fmt.Sprintf("%s is the first or last address of the network %s; choose another", address, network.Masked())
		}
	}
	return ""
}
