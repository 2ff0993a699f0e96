// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

// Controller returns the controller for DockerClusters.
func Controller(docker *containers.Connector) engine.Controller[Snapshot, infrav1.DockerClusterStatus] {
	return controller(docker, conversion.Docker,
		func(cluster *infrav1.DockerCluster) client.Object { return cluster },
		func(status infrav1.DockerClusterStatus) infrav1.DockerClusterStatus { return status })
}

// DevController returns the controller for DevClusters with backend.docker.
func DevController(docker *containers.Connector) engine.Controller[Snapshot, infrav1.DevClusterStatus] {
	return controller(docker, conversion.Dev,
		func(cluster *infrav1.DockerCluster) client.Object { return conversion.ToDevCluster(cluster) }, conversion.ToDevClusterStatus)
}

// controller returns the controller for these kinds; toObject and toStatus convert an object and its status back to
// them.
func controller[Status any](docker *containers.Connector, kinds conversion.Kinds,
	toObject func(*infrav1.DockerCluster) client.Object, toStatus func(infrav1.DockerClusterStatus) Status,
) engine.Controller[Snapshot, Status] {
	ofCluster := func(ctx context.Context, reader engine.Reader, cluster engine.Key) []engine.Key {
		return dockerClustersOf(ctx, kinds.Reader(reader), cluster)
	}
	return engine.Controller[Snapshot, Status]{
		Name: controllerNames[kinds], Kind: kinds.ClusterGVK(),
		Inputs: []engine.Input{
			kinds.For(kinds.NewCluster()),
			engine.Watches(&clusterv1.Cluster{}, func(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
				return ofCluster(ctx, reader, client.ObjectKeyFromObject(cluster))
			}),
			engine.Watches(kinds.NewMachine(), func(ctx context.Context, reader engine.Reader, machine client.Object) []engine.Key {
				return ofCluster(ctx, reader, engine.Key{Namespace: machine.GetNamespace(), Name: machine.GetLabels()[clusterv1.ClusterNameLabel]})
			}),
			engine.Watches(&clusterv1.Machine{}, func(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
				machine := object.(*clusterv1.Machine)
				if !machines.IsControlPlane(machine) || machine.DeletionTimestamp == nil && inplace.RecordOf(machine).Step == "" {
					return nil // only control planes that terminate or are updated matter
				}
				return ofCluster(ctx, reader, engine.Key{Namespace: machine.Namespace, Name: machine.Spec.ClusterName})
			}),
			engine.ReadsUncached(&corev1.ConfigMap{}),
			engine.WatchesSystem(operations.System, func(ctx context.Context, reader engine.Reader, enqueue func(engine.Key)) error {
				for event := range docker.Events(ctx) {
					for _, key := range ofCluster(ctx, reader, event.Cluster) {
						enqueue(key)
					}
				}
				return nil
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(kinds.ClusterGVK(), "patch", "patch status"),
			engine.Writes(clusterKind, "patch"),
			engine.Operates(operations.System),
		},
		Observe: observe(docker, kinds),
		Object: func(s Snapshot) client.Object {
			if s.DockerCluster == nil {
				return nil
			}
			return toObject(s.DockerCluster)
		},
		Plan: func(s Snapshot) plan.Plan[Status] {
			decided := Plan(s)
			return plan.New(plan.Decision{Outcome: decided.Outcome, Actions: decided.Actions, Recheck: decided.Recheck}, toStatus(decided.Status))
		},
		Invariants: invariants[Status],
	}
}

// dockerClustersOf returns the DockerClusters owned by a Cluster. An empty key, sent when events may have been lost,
// returns all.
func dockerClustersOf(ctx context.Context, reader engine.Reader, cluster engine.Key) []engine.Key {
	options := []client.ListOption{indexes.ForCluster(cluster.Name)}
	if cluster.Namespace != "" {
		options = append(options, client.InNamespace(cluster.Namespace))
	}
	return engine.KeysWhere(ctx, reader, &infrav1.DockerClusterList{}, func(object *infrav1.DockerCluster) bool {
		owners := engine.OwnerKeys(object, clusterKind.GroupKind())
		return len(owners) > 0 && (cluster.Name == "" || slices.Contains(owners, cluster))
	}, options...)
}
