// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// AddressUse has the parts of a cluster that clients reach at the address of one of its servers.
type AddressUse struct{ API, Services bool }

// UseOf returns the use of a Machine's address.
func UseOf(cluster *clusterv1.Cluster, endpointType hostsv1.EndpointType, machine *clusterv1.Machine) AddressUse {
	return AddressUse{
		API:      machines.IsControlPlane(machine) && ExposesControlPlanes(endpointType),
		Services: addons.ServesNodeAddresses(cluster),
	}
}

// ExposesControlPlanes reports whether clients, or their load balancer, know the addresses of the control planes.
func ExposesControlPlanes(endpointType hostsv1.EndpointType) bool {
	return endpointType == hostsv1.EndpointName || endpointType == hostsv1.EndpointHost || endpointType == hostsv1.EndpointLoadBalancer
}

// Any reports whether clients use the address.
func (u AddressUse) Any() bool { return u.API || u.Services }

// String follows "no longer leads to", and ends with the places in which the address may be.
func (u AddressUse) String() string {
	switch {
	case u.API && u.Services:
		return "the API and Services; check DNS records, kubeconfigs and the firewalls of other systems"
	case u.API:
		return "the API; check DNS records, kubeconfigs and the firewalls of other systems"
	case u.Services:
		return "Services; check DNS records and the firewalls of other systems"
	}
	return "the cluster; check DNS records and the firewalls of other systems"
}

// OuterAddress prefers the public address of a Host, which behind NAT is not that of its node.
func OuterAddress(host *hostsv1.Host) netip.Addr {
	if address, _ := netip.ParseAddr(host.Spec.Address); isRoutable(address) && host.Spec.Jump == nil {
		return address
	}
	return NodeAddress(host.Status.System).Addr()
}

func isRoutable(address netip.Addr) bool { return address.IsGlobalUnicast() && !address.IsPrivate() }

// IsReachedAtOwnAddress reports whether the host had spec.address together with the address of its node when it last answered.
func IsReachedAtOwnAddress(host *hostsv1.Host) bool {
	return !HasCause(host, CauseAddressLost) && !HasCause(host, CauseAddressChanging) &&
		slices.ContainsFunc(addresses(host.Status.System), func(own netip.Prefix) bool { return own.Addr().String() == host.Spec.Address })
}

// Departure is the address of a server that a plan takes from a cluster.
type Departure struct {
	Host    string
	Address netip.Addr
	Use     AddressUse
	// MayReturn is true if a new Machine can get the same Host.
	MayReturn bool
}

// Matters reports whether others may know the address: it is public, or leads to Services or to the API.
func (d Departure) Matters() bool {
	return d.Address.IsValid() && (d.Use.Any() || isRoutable(d.Address))
}

// DepartureLines has one sentence for all addresses with the same use.
func DepartureLines(departures []Departure) (lines []string) {
	byEffect := map[string][]string{}
	for _, d := range departures {
		verb := "will"
		if d.MayReturn {
			verb = "may"
		}
		effect := verb + " no longer lead to " + d.Use.String()
		byEffect[effect] = append(byEffect[effect], fmt.Sprintf("%s (Host %s)", d.Address, d.Host))
	}
	for _, effect := range slices.Sorted(maps.Keys(byEffect)) {
		slices.Sort(byEffect[effect])
		lines = append(lines, fmt.Sprintf("%s %s.", plan.JoinFirst(byEffect[effect], 50, ", "), effect))
	}
	return lines
}
