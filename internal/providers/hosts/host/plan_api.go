// SPDX-License-Identifier: Apache-2.0

package host

import (
	"net/netip"
	"slices"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// apiServersAreDue reports whether the host of a cluster whose endpoint is a name, or a former address, lacks the current list of its control planes.
func apiServersAreDue(s Snapshot) bool {
	facts := s.Inspection.Facts
	if s.HostCluster == nil || s.Cluster.DeletionTimestamp != nil || !hasClaim(s) || facts.Stopped {
		return false
	}
	paused, _ := lifecycle.Paused(s.Cluster, s.Host)
	wanted := apiServers(s)
	return !paused && wanted.Node.IsValid() && len(wanted.Servers) > 0 && facts.APIDigest != wanted.Digest()
}

// apiServers has the addresses of the nodes. Those in the HostCluster are for clients outside, and differ behind NAT.
func apiServers(s Snapshot) protocol.APIServers {
	endpoint := s.HostCluster.Spec.ControlPlaneEndpoint
	wanted := protocol.APIServers{Name: endpoint.Host, Port: uint16(endpoint.Port), Node: hosts.NodeAddress(s.Inspection.Facts.System).Addr()}
	for _, other := range s.Others {
		listed := slices.ContainsFunc(s.HostCluster.Status.APIServers, func(server hostsv1.APIServer) bool { return server.Host == other.Name })
		if address := hosts.NodeAddress(other.Status.System); listed && address.IsValid() {
			wanted.Servers = append(wanted.Servers, address.Addr())
		}
	}
	// The control plane has the endpoint again, and the host must stop leading that elsewhere.
	returned := s.HostCluster.Spec.EndpointType == hostsv1.EndpointHost && len(s.HostCluster.Status.APIServers) == 0 && s.Inspection.Facts.APIDigest != ""
	if address, _ := netip.ParseAddr(endpoint.Host); returned && address.Is4() {
		wanted.Servers = []netip.Addr{address}
	}
	return wanted
}
