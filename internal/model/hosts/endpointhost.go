// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"cmp"
	"net/netip"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
)

// FixedControlPlane is the consequence of the endpoint type Host.
const FixedControlPlane = "the cluster's endpoint is the address of one Host, so its control plane can neither grow nor be replaced"

// endpointOn returns the address at which the management cluster reaches a Host. Behind NAT, that is not the address of its node.
func endpointOn(host *hostsv1.Host) string {
	address, _ := netip.ParseAddr(host.Spec.Address)
	forwarded := host.Spec.Port != 0 && host.Spec.Port != 22 && addressNear(host.Status.System, address).Addr() != address
	if address.Is4() && address.IsGlobalUnicast() && host.Spec.Jump == nil && !forwarded {
		return address.String()
	}
	return NodeAddress(host.Status.System).Addr().String()
}

func isAt(host *hostsv1.Host, endpoint string) bool {
	return endpointOn(host) == endpoint || NodeAddress(host.Status.System).Addr().String() == endpoint
}

// Unreserved returns a copy of the Hosts without the endpoints of other clusters, which can use no other Host.
func Unreserved(all []hostsv1.Host, others []hostsv1.HostCluster) []hostsv1.Host {
	return slices.DeleteFunc(slices.Clone(all), func(host hostsv1.Host) bool {
		return slices.ContainsFunc(others, func(other hostsv1.HostCluster) bool {
			return other.Spec.EndpointType == hostsv1.EndpointHost && other.Namespace == host.Namespace && other.Spec.Site == host.Spec.Site &&
				isAt(&host, other.Spec.ControlPlaneEndpoint.Host)
		})
	})
}

// ChooseEndpoint returns the endpoint of a new cluster, or the result of EndpointProblem. For the type Host it may choose the address.
func ChooseEndpoint(cluster *clusterv1.Cluster, spec hostsv1.HostClusterSpec, all []hostsv1.Host, others []hostsv1.HostCluster,
) (clusterv1.APIEndpoint, string) {
	if spec.EndpointType == hostsv1.EndpointHost && Endpoint(cluster, spec).Host == "" {
		var rivals []Need // clusters that are created at the same time
		for _, other := range others {
			if other.Spec.EndpointType == hostsv1.EndpointHost && other.Namespace == cluster.Namespace && other.Spec.ControlPlaneEndpoint.Host == "" {
				rivals = append(rivals, NeedOf(cluster, other.Spec, hostsv1.HostMachineSettings{}, true, ""))
			}
		}
		need := NeedOf(cluster, spec, hostsv1.HostMachineSettings{}, true, "")
		withFiles := need
		withFiles.Files = nodefiles.Expected(cluster)
		host := cmp.Or(withFiles.Spare(Unreserved(all, others), rivals), need.Spare(Unreserved(all, others), rivals))
		if host == nil {
			return clusterv1.APIEndpoint{}, "it is the address of the control plane's Host, and " + need.Explain(all)
		}
		spec.ControlPlaneEndpoint.Host = endpointOn(host)
	}
	return Endpoint(cluster, spec), EndpointProblem(cluster, spec, all, others)
}

// Fixed reports whether only the Host with the cluster's endpoint fits.
func (n Need) Fixed() bool { return n.ControlPlane && n.EndpointHost != "" }

// EndpointTaken reports whether that Host serves the cluster already.
func (n Need) EndpointTaken(all []hostsv1.Host) bool {
	return n.Fixed() && slices.ContainsFunc(all, func(host hostsv1.Host) bool {
		return isAt(&host, n.EndpointHost) && host.Spec.Site == n.site && serves(&host, n.cluster)
	})
}

// explainFixed is Explain for such a machine, which no further Host would help.
func (n Need) explainFixed(all []hostsv1.Host) string {
	at := slices.IndexFunc(all, func(host hostsv1.Host) bool { return isAt(&host, n.EndpointHost) && host.Spec.Site == n.site })
	switch {
	case at < 0:
		return "no Host has the cluster's endpoint " + n.EndpointHost + "; add one at that address with slipway host add"
	case n.EndpointTaken(all):
		return FixedControlPlane + "; keep one replica, and undo the change or make it in place (updateStrategy in ClusterSettings, or upgrade --in-place)"
	case n.Files && !all[at].Spec.AllowFiles && cmp.Or(n.mismatchWithoutFiles(&all[at]), Busy(&all[at])) == "":
		return FilesRefusal(all[at].Namespace, []string{all[at].Name})
	}
	return "the control plane needs Host " + all[at].Name + ", which has the cluster's endpoint: " + n.obstacle(&all[at])
}

// IsEndpoint reports whether the endpoint of a cluster leads directly to one Machine on a Host.
func IsEndpoint(cluster *clusterv1.Cluster, machine *clusterv1.Machine) bool {
	endpoint := fixed.Endpoint(cluster)
	return machine.Spec.ClusterName == cluster.Name && machines.IsControlPlane(machine) && machine.Spec.InfrastructureRef.Kind == MachineKind.Kind &&
		endpoint.Port == APIServerPort(cluster) &&
		slices.ContainsFunc(machine.Status.Addresses, func(address clusterv1.MachineAddress) bool { return address.Address == endpoint.Host })
}
