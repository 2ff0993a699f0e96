// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
)

var hostKind, hostClusterKind = hostsv1.GroupVersion.WithKind(hostsv1.HostKind).GroupKind(), hostsv1.GroupVersion.WithKind(hostsv1.HostClusterKind).GroupKind()

// errSiteUnknown delays addresses for a moment: the same ones may be free at one site and taken at another.
var errSiteUnknown = errors.New("its infrastructure cluster does not exist")

// addressesRecheck finds addresses that another cluster has given up.
const addressesRecheck = 30 * time.Second

// resolve is settings.Resolve with the check of new addresses against all other uses.
func resolve(ctx context.Context, reader engine.Reader, all []configv1.ClusterSettings, cluster *clusterv1.Cluster) (Resolved, error) {
	wanted, refusal := settings.Resolve(all, cluster)
	addresses := wanted[effective.Addresses]
	if refusal != nil || addresses.Text == "" || addresses.Text == settings.Recorded(cluster)[effective.Addresses].Text {
		return Resolved{wanted, refusal}, nil
	}
	clusters, endpoints, free := &clusterv1.ClusterList{}, &hostsv1.HostClusterList{}, &hostsv1.HostList{}
	lists := []client.ObjectList{clusters}
	if engine.IsWatched(reader, hostKind) && engine.IsWatched(reader, hostClusterKind) {
		lists = append(lists, endpoints, free)
	}
	for _, list := range lists {
		// Commands show plans with the rights of their user.
		if err := reader.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil && !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err) {
			return Resolved{}, fmt.Errorf("list the addresses in use: %w", err)
		}
	}
	network := hosts.Network{Clusters: withEarlierWishes(all, clusters.Items, cluster), Endpoints: endpoints.Items, Hosts: free.Items, HideNames: true}
	site, found := network.SiteOf(cluster)
	infrastructureKind := cluster.Spec.InfrastructureRef.Kind
	awaitsInfrastructure := infrastructureKind == "" && cluster.Spec.Topology.IsDefined()
	awaitsSite := infrastructureKind == hostClusterKind.Kind && !found && len(lists) > 1
	if awaitsInfrastructure || awaitsSite {
		return Resolved{wanted, errSiteUnknown}, nil
	}
	if _, err := network.CheckAddresses(cluster, site, cluster.Spec.ControlPlaneEndpoint.Host, addresses.Text); err != nil {
		refusal = fmt.Errorf("%s of %s: %w", effective.Addresses, addresses.Source, err)
	}
	return Resolved{wanted, refusal}, nil
}

// withEarlierWishes adds the Clusters with smaller names as they will be. Two that get the same addresses in one commit would both find them free.
func withEarlierWishes(all []configv1.ClusterSettings, clusters []clusterv1.Cluster, own *clusterv1.Cluster) []clusterv1.Cluster {
	wishes := map[string]settings.Values{}
	for i := range all {
		if spec := all[i].Spec; spec.ClusterName < own.Name && len(spec.LoadBalancer.Addresses) > 0 {
			wishes[spec.ClusterName] = settings.Of(&all[i])
		}
	}
	for _, other := range clusters {
		if wish, found := wishes[other.Name]; found && other.Namespace == own.Namespace {
			clusters = append(clusters, *wish.On(&other))
		}
	}
	return clusters
}
