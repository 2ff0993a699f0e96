// SPDX-License-Identifier: Apache-2.0

package equipment

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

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

// CheckAddresses refuses addresses of a Cluster's load balancer that have another use, and an endpoint that another load balancer has. It
// returns the subnet of Hosts that contains the addresses; empty if there is none. A Cluster that exists has the site of its HostCluster.
func CheckAddresses(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, endpoint, site string) (subnet string, _ error) {
	var clusters clusterv1.ClusterList
	var endpoints hostsv1.HostClusterList
	var all hostsv1.HostList
	for _, list := range []client.ObjectList{&clusters, &endpoints, &all} {
		err := c.List(ctx, list)
		if apierrors.IsForbidden(err) {
			err = c.List(ctx, list, client.InNamespace(cluster.Namespace))
		}
		if err != nil && !meta.IsNoMatchError(err) {
			return "", fmt.Errorf("list the addresses in use: %w", err)
		}
	}
	siteOf := func(cluster *clusterv1.Cluster) string {
		for _, one := range endpoints.Items {
			if one.Namespace == cluster.Namespace && one.Name == cluster.Spec.InfrastructureRef.Name {
				return one.Spec.Site
			}
		}
		return ""
	}
	site = cmp.Or(siteOf(cluster), site)
	clusters.Items = slices.DeleteFunc(clusters.Items, func(other clusterv1.Cluster) bool { return siteOf(&other) != site })
	endpoints.Items = slices.DeleteFunc(endpoints.Items, func(other hostsv1.HostCluster) bool { return other.Spec.Site != site })
	own, blocks := usesOf("the cluster's endpoint", endpoint), cluster.Spec.ClusterNetwork
	uses := slices.Concat(own, usesOf("the range of Pods", blocks.Pods.CIDRBlocks...), usesOf("the range of Services", blocks.Services.CIDRBlocks...))
	for _, other := range clusters.Items {
		if key := client.ObjectKeyFromObject(&other); key != client.ObjectKeyFromObject(cluster) {
			theirs := usesOf("the load balancer of Cluster "+key.String(), addons.Addresses(&other))
			if len(own) > 0 && firstUse(theirs, own[0].Range) != "" {
				return "", fmt.Errorf("the endpoint %s is an address of %s; choose another", endpoint, theirs[0].by)
			}
			uses = slices.Concat(uses, theirs, usesOf("the endpoint of Cluster "+key.String(), other.Spec.ControlPlaneEndpoint.Host))
		}
	}
	for _, other := range endpoints.Items {
		uses = append(uses, usesOf("the endpoint of HostCluster "+other.Name, other.Spec.ControlPlaneEndpoint.Host)...)
	}
	if cluster.Annotations[addons.AddressesAnnotation] == "" {
		return "", nil
	}
	subnet, err := place(cluster.Annotations[addons.AddressesAnnotation], uses, hosts.AtSite(all.Items, site))
	if err != nil {
		return "", fmt.Errorf("--load-balancer-addresses: %w", err)
	}
	return subnet, nil
}

func firstUse(uses []use, wanted addons.Range) string {
	for _, one := range uses {
		if one.Overlaps(wanted) {
			return one.by
		}
	}
	return ""
}

func place(text string, uses []use, all []hostsv1.Host) (subnet string, _ error) {
	ranges, err := addons.ParseRanges(text)
	if err != nil {
		return "", err
	}
	var subnets []use
	for _, host := range all {
		uses = append(uses, usesOf("the address of Host "+host.Name, host.Spec.Address, host.Spec.NodeAddress)...)
		for _, address := range append([]string{host.Status.System.NodeAddress}, host.Status.System.OtherAddresses...) {
			prefix, err := netip.ParsePrefix(address)
			if err != nil {
				continue
			}
			uses = append(uses, usesOf("the address of Host "+host.Name, prefix.Addr().String())...)
			if whole := (use{addons.RangeOf(prefix), prefix.Masked().String()}); prefix.Bits() < 31 {
				uses = append(uses, usesOf("the first or last address of the subnet "+whole.by, whole.First.String(), whole.Last.String())...)
				subnets = append(subnets, whole)
			}
		}
	}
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
