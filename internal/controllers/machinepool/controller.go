// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/reconciling"
)

// Roles of provider kinds for a MachinePool.
const (
	roleBootstrap      = "BootstrapConfig"
	roleInfrastructure = "InfraMachinePool"
	roleInfraMachine   = "InfraMachine"
	roleControlPlane   = "ControlPlane"
)

// Controller returns the MachinePool controller.
func Controller() engine.Controller[Snapshot, clusterv1.MachinePoolStatus] {
	ofCluster := func(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
		return poolsOfCluster(ctx, reader, cluster.GetNamespace(), cluster.GetName())
	}
	return engine.Controller[Snapshot, clusterv1.MachinePoolStatus]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.MachinePool{}),
			engine.Watches(&clusterv1.Machine{}, func(ctx context.Context, reader engine.Reader, machine client.Object) []engine.Key {
				return poolsOfCluster(ctx, reader, machine.GetNamespace(), machines.SpecClusterName(machine))
			}),
			engine.Watches(&clusterv1.Cluster{}, ofCluster).WhenChanged(func(cluster client.Object) string {
				return fmt.Sprint(cluster.GetGeneration(), cluster.GetDeletionTimestamp() != nil)
			}),
			gates.Input(ofCluster),
			gates.ClusterInput(ofCluster),
			engine.WatchesContract(roleBootstrap, poolsReferencing),
			engine.WatchesContract(roleInfrastructure, poolsReferencing),
			engine.WatchesContract(roleInfraMachine, poolsOfLabeledCluster),
			engine.WatchesContract(roleControlPlane, poolsOfLabeledCluster),
			engine.WatchesWorkloadNodes(func(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
				return poolsOfCluster(ctx, reader, event.Cluster.Namespace, event.Cluster.Name)
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Writes(machineKind, "create", "delete", "patch", "patch status"),
			engine.WritesContract(roleBootstrap, "patch", "delete"),
			engine.WritesContract(roleInfrastructure, "patch", "delete"),
			engine.WritesWorkload(nodeKind, "patch", "delete"),
		},
		Observe: observe,
		Remaining: func(s Snapshot, shown clusterv1.MachinePoolStatus) string {
			return reconciling.OfGroup(shown.Conditions, s.Pool.Spec.Replicas, shown.Replicas, shown.UpToDateReplicas, shown.AvailableReplicas)
		},
		Object: func(s Snapshot) client.Object {
			if s.Pool == nil {
				return nil
			}
			return s.Pool
		},
		Plan: Plan,
		// Providers wait for the conditions of the current generation.
		PromptStatusFields:    []string{"observedGeneration"},
		DebouncedStatusFields: []string{"replicas", "readyReplicas", "availableReplicas", "upToDateReplicas", "versions", "nodeRefs", "phase", "deprecated"},
		Concurrency:           50,
	}
}

func poolsOfCluster(ctx context.Context, reader engine.Reader, namespace, cluster string) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.MachinePoolList{}, func(pool *clusterv1.MachinePool) bool {
		return pool.Spec.ClusterName == cluster
	}, client.InNamespace(namespace), indexes.ForCluster(cluster))
}

func poolsOfLabeledCluster(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	return poolsOfCluster(ctx, reader, object.GetNamespace(), object.GetLabels()[clusterv1.ClusterNameLabel])
}

// poolsReferencing returns the MachinePools that refer to an object, whether or not they own it.
func poolsReferencing(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	ref := referenceTo(object)
	return engine.KeysWhere(ctx, reader, &clusterv1.MachinePoolList{}, func(pool *clusterv1.MachinePool) bool {
		return pool.Spec.Template.Spec.InfrastructureRef == ref || pool.Spec.Template.Spec.Bootstrap.ConfigRef == ref
	}, client.InNamespace(object.GetNamespace()), indexes.Referencing(object.GetName()))
}
