// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/objects/reconciling"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// Roles of provider kinds for a Cluster.
const (
	roleInfrastructure    = "InfraCluster"
	roleControlPlane      = "ControlPlane"
	roleMachineTemplate   = "InfraMachineTemplate"
	roleBootstrapTemplate = "BootstrapConfigTemplate"
)

// Controller returns the Cluster controller.
func Controller() engine.Controller[Snapshot, clusterv1.ClusterStatus] {
	return engine.Controller[Snapshot, clusterv1.ClusterStatus]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}),
			engine.Watches(&clusterv1.ClusterClass{}, clustersOfClass).WhenChanged(func(class client.Object) string {
				return reconciling.ClassState(class.(*clusterv1.ClusterClass))
			}),
			engine.Watches(&clusterv1.MachineDeployment{}, func(_ context.Context, _ engine.Reader, o client.Object) []engine.Key {
				return clusterKeys(o.GetNamespace(), o.(*clusterv1.MachineDeployment).Spec.ClusterName)
			}),
			engine.Watches(&clusterv1.MachineSet{}, func(_ context.Context, _ engine.Reader, o client.Object) []engine.Key {
				return clusterKeys(o.GetNamespace(), o.(*clusterv1.MachineSet).Spec.ClusterName)
			}),
			engine.Watches(&clusterv1.MachinePool{}, func(_ context.Context, _ engine.Reader, o client.Object) []engine.Key {
				return clusterKeys(o.GetNamespace(), o.(*clusterv1.MachinePool).Spec.ClusterName)
			}),
			engine.Watches(&clusterv1.Machine{}, func(_ context.Context, _ engine.Reader, o client.Object) []engine.Key {
				return clusterKeys(o.GetNamespace(), o.(*clusterv1.Machine).Spec.ClusterName)
			}),
			engine.WatchesContract(roleInfrastructure, clustersReferencing),
			engine.WatchesContract(roleControlPlane, clustersReferencing),
			engine.WatchesContract(roleMachineTemplate, noKeys),
			engine.WatchesContract(roleBootstrapTemplate, noKeys),
			engine.ReadsUncached(&bootstrapv1.KubeadmConfig{}),
			engine.ReadsUncached(&corev1.Secret{}),
			extensions.Input(),
			engine.WatchesWorkloads(func(_ context.Context, _ engine.Reader, event engine.WorkloadEvent) []engine.Key {
				if event.Node != nil {
					return nil
				}
				return []engine.Key{event.Cluster}
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			extensions.Output(),
			engine.Writes(deploymentKind, "delete"),
			engine.Writes(setKind, "delete"),
			engine.Writes(poolKind, "delete"),
			engine.Writes(machineKind, "delete"),
			engine.WritesContract(roleInfrastructure, "patch", "delete"),
			engine.WritesContract(roleControlPlane, "patch", "delete"),
			engine.WritesContract(roleMachineTemplate, "patch"),
			engine.WritesContract(roleBootstrapTemplate, "patch"),
			engine.Writes(secretKind, "create", "patch"),
		},
		Observe: observe, Remaining: remaining,
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan:                  Plan,
		Invariants:            invariants,
		DebouncedStatusFields: []string{"controlPlane", "workers", "phase", "deprecated"},
		Concurrency:           50,
	}
}

// noKeys is for objects that only the last plan of a Cluster reads.
func noKeys(context.Context, engine.Reader, client.Object) []engine.Key { return nil }

func clusterKeys(namespace, cluster string) []engine.Key {
	return []engine.Key{{Namespace: namespace, Name: cluster}}
}

// clustersReferencing returns the Clusters that refer to an object, whether or not they own it yet.
func clustersReferencing(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	objectKind := object.GetObjectKind().GroupVersionKind()
	ref := clusterv1.ContractVersionedObjectReference{APIGroup: objectKind.Group, Kind: objectKind.Kind, Name: object.GetName()}
	return engine.KeysWhere(ctx, reader, &clusterv1.ClusterList{}, func(c *clusterv1.Cluster) bool {
		return c.Spec.InfrastructureRef == ref || c.Spec.ControlPlaneRef == ref
	}, client.InNamespace(object.GetNamespace()), indexes.Referencing(object.GetName()))
}

func clustersOfClass(ctx context.Context, reader engine.Reader, class client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.ClusterList{}, func(cluster *clusterv1.Cluster) bool {
		return cluster.Spec.Topology.IsDefined() && topology.ClassOf(cluster) == client.ObjectKeyFromObject(class)
	})
}
