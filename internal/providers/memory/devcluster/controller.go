// SPDX-License-Identifier: Apache-2.0

package devcluster

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
	"github.com/slipway-project/slipway/internal/providers/memory/operations"
)

// Controller returns the DevCluster controller.
func Controller(server *clusters.Server) engine.Controller[Snapshot, infrav1.DevClusterStatus] {
	return engine.Controller[Snapshot, infrav1.DevClusterStatus]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&infrav1.DevCluster{}),
			engine.Watches(&clusterv1.Cluster{}, func(_ context.Context, _ engine.Reader, cluster client.Object) []engine.Key {
				return infrastructureKeys(cluster.(*clusterv1.Cluster))
			}),
			// A Cluster waits only for the deletion of its last DevMachine.
			engine.Watches(&infrav1.DevMachine{}, func(ctx context.Context, reader engine.Reader, machine client.Object) []engine.Key {
				cluster := &clusterv1.Cluster{}
				key := engine.Key{Namespace: machine.GetNamespace(), Name: machine.GetLabels()[clusterv1.ClusterNameLabel]}
				if machine.GetDeletionTimestamp() == nil || reader.Get(ctx, key, cluster) != nil || cluster.DeletionTimestamp == nil {
					return nil
				}
				return infrastructureKeys(cluster)
			}),
			engine.Watches(&clusterv1.Machine{}, func(context.Context, engine.Reader, client.Object) []engine.Key { return nil }),
			// The Secrets with bootstrap data, which are read to restore a cluster.
			engine.ReadsUncached(&corev1.Secret{}),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Operates(operations.System),
		},
		Observe: observe(server),
		Object: func(s Snapshot) client.Object {
			if s.DevCluster == nil {
				return nil
			}
			return s.DevCluster
		},
		Plan: Plan,
	}
}

func infrastructureKeys(cluster *clusterv1.Cluster) []engine.Key {
	ref := cluster.Spec.InfrastructureRef
	if ref.Kind != kind.Kind || ref.APIGroup != kind.Group {
		return nil
	}
	return []engine.Key{{Namespace: cluster.Namespace, Name: ref.Name}}
}
