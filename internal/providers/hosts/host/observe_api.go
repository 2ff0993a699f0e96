// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
)

func observeHostCluster(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if s.Cluster == nil || s.Cluster.Spec.InfrastructureRef.Kind != hostsv1.HostClusterKind {
		return nil
	}
	infrastructure := &hostsv1.HostCluster{}
	err := reader.Get(ctx, engine.Key{Namespace: s.Host.Namespace, Name: s.Cluster.Spec.InfrastructureRef.Name}, infrastructure)
	if kind := infrastructure.Spec.EndpointType; err == nil && (kind == hostsv1.EndpointName || kind == hostsv1.EndpointHost) {
		s.HostCluster = infrastructure
	}
	return client.IgnoreNotFound(err)
}

// apiInputs wake the Hosts whose list of API servers may be outdated.
func apiInputs() []engine.Input {
	ofCluster := func(ctx context.Context, reader engine.Reader, infrastructure client.Object) []engine.Key {
		owners := engine.OwnerKeys(infrastructure, clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind).GroupKind())
		if own := infrastructure.(*hostsv1.HostCluster); len(owners) == 0 || len(own.Status.APIServers) == 0 && own.Spec.EndpointType != hostsv1.EndpointHost {
			return nil
		}
		return engine.KeysWhere(ctx, reader, &hostsv1.HostList{}, func(host *hostsv1.Host) bool {
			return host.Spec.Claim != nil && host.Spec.Claim.Cluster == owners[0].Name
		}, client.InNamespace(infrastructure.GetNamespace()))
	}
	return []engine.Input{
		engine.Watches(&hostsv1.HostCluster{}, ofCluster).WhenChanged(func(infrastructure client.Object) string {
			return fmt.Sprint(infrastructure.(*hostsv1.HostCluster).Status.APIServers)
		}),
		engine.Watches(&hostsv1.Host{}, func(ctx context.Context, reader engine.Reader, host client.Object) (keys []engine.Key) {
			list := &hostsv1.HostClusterList{}
			_ = reader.List(ctx, list, client.InNamespace(host.GetNamespace()), client.UnsafeDisableDeepCopy) // the next inspection covers a failure
			for i := range list.Items {
				if slices.ContainsFunc(list.Items[i].Status.APIServers, func(server hostsv1.APIServer) bool { return server.Host == host.GetName() }) {
					keys = append(keys, ofCluster(ctx, reader, &list.Items[i])...)
				}
			}
			return keys
		}).WhenChanged(func(host client.Object) string { return host.(*hostsv1.Host).Status.System.NodeAddress }),
	}
}
