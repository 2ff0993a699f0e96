// SPDX-License-Identifier: Apache-2.0

package pools

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
)

// DockerController returns the controller for DockerMachinePools.
func DockerController() engine.Controller[Snapshot, infrav1.MachinePoolStatus] {
	return controller("dockermachinepool", conversion.Docker)
}

// DevController returns the controller for DevMachinePools of both backends.
func DevController() engine.Controller[Snapshot, infrav1.MachinePoolStatus] {
	return controller("devmachinepool", conversion.Dev)
}

func controller(name string, kinds conversion.Kinds) engine.Controller[Snapshot, infrav1.MachinePoolStatus] {
	o := observer{kinds}
	return engine.Controller[Snapshot, infrav1.MachinePoolStatus]{
		Name: name, Kind: kinds.PoolGVK(),
		Inputs: []engine.Input{
			engine.For(kinds.NewPool()),
			engine.Watches(kinds.NewMachine(), o.poolsOfHost),
			engine.Watches(&clusterv1.Machine{}, o.poolsOfMachine),
			engine.Watches(&clusterv1.MachinePool{}, func(ctx context.Context, reader engine.Reader, pool client.Object) []engine.Key {
				return o.poolsInCluster(ctx, reader, pool, machines.SpecClusterName(pool))
			}),
			engine.Watches(&clusterv1.Cluster{}, o.poolsOfCluster).WhenChanged(func(cluster client.Object) string {
				return fmt.Sprint(cluster.GetGeneration(), cluster.GetDeletionTimestamp() != nil, cluster.GetAnnotations()[clusterv1.EtcdRestoreAnnotation])
			}),
			gates.Input(o.poolsOfCluster),
			gates.ClusterInput(o.poolsOfCluster),
			engine.WatchesContract("ControlPlane", func(ctx context.Context, reader engine.Reader, controlPlane client.Object) []engine.Key {
				return o.poolsInCluster(ctx, reader, controlPlane, controlPlane.GetLabels()[clusterv1.ClusterNameLabel])
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(kinds.PoolGVK(), "patch", "patch status"),
			engine.Writes(kinds.MachineGVK(), "create", "delete", "patch"),
			engine.Writes(machineKind, "delete"),
		},
		Observe: o.observe,
		Object: func(s Snapshot) client.Object {
			switch {
			case s.Pool == nil:
				return nil
			case kinds == conversion.Docker:
				return conversion.ToDockerMachinePool(s.Pool)
			default:
				return s.Pool
			}
		},
		Plan:                  Plan,
		DebouncedStatusFields: []string{"replicas", "instances"},
	}
}

func (o observer) poolsOfCluster(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
	return o.poolsInCluster(ctx, reader, cluster, cluster.GetName())
}

// poolsOfHost returns the owner of a host or, without one, the pools that may adopt it.
func (o observer) poolsOfHost(ctx context.Context, reader engine.Reader, host client.Object) []engine.Key {
	owners := engine.OwnerKeys(host, o.kinds.PoolGVK().GroupKind())
	if len(owners) > 0 || host.GetLabels()[clusterv1.MachinePoolNameLabel] == "" {
		return owners
	}
	return o.poolsInCluster(ctx, reader, host, host.GetLabels()[clusterv1.ClusterNameLabel])
}

// poolsOfMachine includes control-plane Machines, because their versions decide whether new hosts can join.
func (o observer) poolsOfMachine(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	machine := object.(*clusterv1.Machine)
	if machine.Labels[clusterv1.MachinePoolNameLabel] == "" && !machines.IsControlPlane(machine) {
		return nil
	}
	return o.poolsInCluster(ctx, reader, machine, machine.Spec.ClusterName)
}

// poolsInCluster returns the pools of a cluster in the namespace of a changed object.
func (o observer) poolsInCluster(ctx context.Context, reader engine.Reader, changed metav1.Object, cluster string) []engine.Key {
	var list client.ObjectList = &infrav1.DevMachinePoolList{}
	if o.kinds == conversion.Docker {
		list = &infrav1.DockerMachinePoolList{}
	}
	return engine.KeysWhere(ctx, reader, list, func(pool client.Object) bool { return pool.GetLabels()[clusterv1.ClusterNameLabel] == cluster },
		client.InNamespace(changed.GetNamespace()), indexes.ForCluster(cluster))
}
