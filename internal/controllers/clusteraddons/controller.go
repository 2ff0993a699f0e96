// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
)

// Controller returns the controller for the add-ons of Clusters.
func Controller() engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: addons.Installer, Kind: clusterKind,
		Inputs: []engine.Input{
			engine.Watches(&clusterv1.Cluster{}, func(_ context.Context, _ engine.Reader, cluster client.Object) []engine.Key {
				return keysOf(cluster)
			}).WhenChanged(watchedFields),
			engine.Watches(&hostsv1.Host{}, clusterOfHost).WhenChanged(func(host client.Object) string { return fmt.Sprint(host.GetGeneration()) }).Optional(),
			engine.Watches(&addonsv1.ClusterResourceSet{}, noCluster),
			engine.Watches(&helmv1.HelmChartProxy{}, noCluster).Optional(),
			engine.WatchesWorkloads(func(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
				cluster := &clusterv1.Cluster{}
				if reader.Get(ctx, event.Cluster, cluster, client.UnsafeDisableDeepCopy) != nil {
					return nil
				}
				return keysOf(cluster)
			}),
		},
		Outputs: []engine.Output{engine.Writes(clusterKind, "patch"), engine.WritesWorkloadAny("create", "patch", "patch status", "delete")},
		Observe: observe,
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan: Plan,
	}
}

func keysOf(cluster client.Object) []engine.Key {
	if !addons.Managed(cluster) {
		return nil
	}
	return []engine.Key{client.ObjectKeyFromObject(cluster)}
}

// noCluster is for kinds that only hold the groundwork back. The Nodes' events end that wait.
func noCluster(context.Context, engine.Reader, client.Object) []engine.Key { return nil }

func clusterOfHost(ctx context.Context, reader engine.Reader, host client.Object) []engine.Key {
	return slices.DeleteFunc(engine.ClusterOfHost(ctx, reader, host), func(key engine.Key) bool {
		cluster := &clusterv1.Cluster{}
		return reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy) != nil || !addons.ServesNodeAddresses(cluster)
	})
}

func watchedFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok || !addons.Managed(cluster) {
		return ""
	}
	return fmt.Sprint(cluster.Generation, cluster.Labels, cluster.Annotations, hold(cluster) == nil, desiredNodes(cluster))
}
