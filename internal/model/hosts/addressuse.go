// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines"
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
