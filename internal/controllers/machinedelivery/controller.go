// SPDX-License-Identifier: Apache-2.0

// Package machinedelivery keeps the loaded images and the registry settings on running machines as their Cluster lists them. No other
// controller waits for it.
package machinedelivery

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

var kind = clusterv1.GroupVersion.WithKind("Machine")

// Controller returns the controller for the Machines whose infrastructure has one of these kinds.
func Controller(infrastructure []string) engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: "machinedelivery", Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Machine{}).WhenChanged(machineFields),
			engine.Watches(&clusterv1.Cluster{}, machinesOf).WhenChanged(clusterFields),
			engine.ReadsUncached(&corev1.Secret{}),
		},
		Outputs: []engine.Output{engine.Writes(kind, "patch"), engine.Operates(delivery.System)},
		Observe: observer{infrastructure}.observe,
		Object: func(s Snapshot) client.Object {
			if s.Machine == nil {
				return nil
			}
			return s.Machine
		},
		Plan: Plan,
	}
}

func machineFields(object client.Object) string {
	machine := object.(*clusterv1.Machine)
	return fmt.Sprint(machine.Annotations, machine.DeletionTimestamp != nil, delivery.Bootstrapped(machine), machine.Status.NodeRef.Name)
}

func clusterFields(object client.Object) string {
	cluster := object.(*clusterv1.Cluster)
	paused, _ := lifecycle.Paused(cluster, cluster)
	return fmt.Sprint(delivery.Settings(cluster), cluster.Generation, paused, restore.InProgress(cluster))
}

func machinesOf(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.MachineList{}, func(machine *clusterv1.Machine) bool {
		return machine.Spec.ClusterName == cluster.GetName() && isConcerned(cluster, machine)
	}, client.InNamespace(cluster.GetNamespace()), indexes.ForCluster(cluster.GetName()))
}
