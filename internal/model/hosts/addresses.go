// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"net/netip"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// Network has the objects that can use an address.
type Network struct {
	Clusters  []clusterv1.Cluster
	Endpoints []hostsv1.HostCluster
	Hosts     []hostsv1.Host
	// HideNames leaves out the names of objects in other namespaces, for a message that the Cluster's users read.
	HideNames bool
}

// use is a range that a load balancer must avoid.
type use struct {
	addons.Range
	by string
}

// usesOf skips host names.
func usesOf(by string, texts ...string) (uses []use) {
	for _, text := range texts {
		ranges, _ := addons.ParseRanges(text)
		if prefix, err := netip.ParsePrefix(text); err == nil {
			ranges = []addons.Range{addons.RangeOf(prefix)}
		}
		for _, one := range ranges {
			uses = append(uses, use{one, by})
		}
	}
	return uses
}

// SiteOf returns the site of a Cluster's HostCluster.
func (n Network) SiteOf(cluster *clusterv1.Cluster) (site string, found bool) {
	for i := range n.Endpoints {
		if one := &n.Endpoints[i]; one.Namespace == cluster.Namespace && one.Name == cluster.Spec.InfrastructureRef.Name {
			return one.Spec.Site, true
		}
	}
	return "", false
}

func (n Network) name(kind string, object, cluster metav1.Object) string {
	if n.HideNames && object.GetNamespace() != cluster.GetNamespace() {
		return "a " + kind + " in another namespace"
	} else if kind == clusterv1.ClusterKind {
		return kind + " " + object.GetNamespace() + "/" + object.GetName()
	}
	return kind + " " + object.GetName()
}

// others returns the uses by the load balancers, and by the endpoints, of the other clusters at a site.
func (n Network) others(cluster *clusterv1.Cluster, site string) (balancers, endpoints []use) {
	for i := range n.Clusters {
		other := &n.Clusters[i]
		if at, _ := n.SiteOf(other); at == site && (other.Namespace != cluster.Namespace || other.Name != cluster.Name) {
			name := n.name(clusterv1.ClusterKind, other, cluster)
			balancers = append(balancers, usesOf("the load balancer of "+name, addons.Addresses(other))...)
			endpoints = append(endpoints, usesOf("the endpoint of "+name, other.Spec.ControlPlaneEndpoint.Host)...)
		}
	}
	for i := range n.Endpoints {
		if other := &n.Endpoints[i]; other.Spec.Site == site {
			endpoints = append(endpoints, usesOf("the endpoint of "+n.name(hostsv1.HostClusterKind, other, cluster), other.Spec.ControlPlaneEndpoint.Host)...)
		}
	}
	return balancers, endpoints
}

// CheckEndpoint refuses an endpoint that the load balancer of another cluster has.
func (n Network) CheckEndpoint(cluster *clusterv1.Cluster, site, endpoint string) error {
	balancers, _ := n.others(cluster, site)
	for _, own := range usesOf("", endpoint) {
		if by := firstUse(balancers, own.Range); by != "" {
			return fmt.Errorf("the endpoint %s is an address of %s; choose another", endpoint, by)
		}
	}
	return nil
}

// CheckAddresses refuses addresses for a Cluster's load balancer that have another use. It returns the subnet of Hosts that contains
// them; empty if there is none.
func (n Network) CheckAddresses(cluster *clusterv1.Cluster, site, endpoint, addresses string) (subnet string, _ error) {
	ranges, err := addons.ParseRanges(addresses)
	if err != nil {
		return "", err
	}
	blocks := fixed.Network(cluster)
	balancers, endpoints := n.others(cluster, site)
	ofHosts, subnets := n.ofHosts(cluster, site)
	uses := slices.Concat(usesOf("the cluster's endpoint", endpoint), usesOf("the range of Pods", blocks.Pods.CIDRBlocks...),
		usesOf("the range of Services", blocks.Services.CIDRBlocks...), balancers, endpoints, ofHosts)
	subnet = firstUse(subnets, ranges[0])
	for _, wanted := range ranges {
		if by := firstUse(uses, wanted); by != "" {
			return "", fmt.Errorf("%s overlaps %s; choose free addresses", wanted, by)
		}
		if firstUse(subnets, wanted) != subnet {
			return "", fmt.Errorf("%s and %s are not in one subnet; use the addresses of one", ranges[0], wanted)
		}
	}
	return subnet, nil
}

func (n Network) ofHosts(cluster *clusterv1.Cluster, site string) (uses, subnets []use) {
	for _, host := range AtSite(n.Hosts, site) {
		by := "the address of " + n.name(hostsv1.HostKind, &host, cluster)
		uses = append(uses, usesOf(by, host.Spec.Address, host.Spec.NodeAddress)...)
		for _, address := range append([]string{host.Status.System.NodeAddress}, host.Status.System.OtherAddresses...) {
			prefix, err := netip.ParsePrefix(address)
			if err != nil {
				continue
			}
			uses = append(uses, usesOf(by, prefix.Addr().String())...)
			if prefix.Bits() < 31 {
				whole := use{addons.RangeOf(prefix), prefix.Masked().String()}
				uses = append(uses, usesOf("the first or last address of the subnet "+whole.by, whole.First.String(), whole.Last.String())...)
				subnets = append(subnets, whole)
			}
		}
	}
	return uses, subnets
}

func firstUse(uses []use, wanted addons.Range) string {
	for _, one := range uses {
		if one.Overlaps(wanted) {
			return one.by
		}
	}
	return ""
}
