// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"cmp"
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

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
	network := hosts.Network{Clusters: clusters.Items, Endpoints: endpoints.Items, Hosts: all.Items}
	existing, _ := network.SiteOf(cluster)
	site = cmp.Or(existing, site)
	addresses := cluster.Annotations[addons.AddressesAnnotation]
	if err := network.CheckEndpoint(cluster, site, endpoint); err != nil || addresses == "" {
		return "", err
	}
	subnet, err := network.CheckAddresses(cluster, site, endpoint, addresses)
	if err != nil {
		return "", fmt.Errorf("--load-balancer-addresses: %w", err)
	}
	return subnet, nil
}
