// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"net/netip"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func virtualIP(cluster *clusterv1.Cluster, infrastructure hostsv1.HostClusterSpec) (address netip.Addr, isVirtual bool) {
	address, err := netip.ParseAddr(Endpoint(cluster, infrastructure).Host)
	return address, err == nil && slices.Contains([]hostsv1.EndpointType{"", hostsv1.EndpointVirtualIP}, infrastructure.EndpointType)
}

// carriers returns the number of Hosts with and without a network for a virtual IP, and the Hosts that may still report their addresses.
func carriers(virtual netip.Addr, all []hostsv1.Host) (with, without int, unknown []hostsv1.Host) {
	for _, host := range all {
		switch near := addressNear(host.Status.System, virtual); {
		case near.IsValid() && !near.IsSingleIP():
			with++
		case NodeAddress(host.Status.System).IsValid():
			without++
		case host.Status.State != hostsv1.HostUnreachable:
			unknown = append(unknown, host)
		}
	}
	return with, without, unknown
}

// noCarrier refuses nothing while a Host may still report a fitting address.
func noCarrier(cluster *clusterv1.Cluster, virtual netip.Addr, all []hostsv1.Host) string {
	if with, without, unknown := carriers(virtual, all); with > 0 || without == 0 || len(unknown) > 0 {
		return ""
	}
	return fmt.Sprintf("no Host can carry the virtual IP %s, because none has a network with that address. "+
		"Add Hosts of that network, choose a free address in the network of your Hosts, or %s", virtual, nameAdvice(cluster))
}

// AwaitedCarrier names a Host whose first check may show that it alone can carry the virtual IP of a new cluster; empty if there is none.
// An accepted endpoint cannot change, so a mistyped one must not be accepted before that check.
func AwaitedCarrier(cluster *clusterv1.Cluster, infrastructure hostsv1.HostClusterSpec, all []hostsv1.Host) string {
	virtual, isVirtual := virtualIP(cluster, infrastructure)
	if !isVirtual || cluster.Spec.ControlPlaneEndpoint.IsValid() { // after a move or a restore, a running cluster has lost only its statuses
		return ""
	}
	with, _, unknown := carriers(virtual, AtSite(all, infrastructure.Site))
	if at := slices.IndexFunc(unknown, func(host hostsv1.Host) bool { return host.Status.State == "" }); with == 0 && at >= 0 {
		return unknown[at].Name
	}
	return ""
}
