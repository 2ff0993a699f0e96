// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// Controller returns the controller that rotates the authorities of Clusters.
func Controller() engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}).WhenChanged(watchedClusterFields),
			gates.Input(nil),
			engine.Watches(&controlplanev1.KubeadmControlPlane{}, rotatingClustersOfControlPlane).WhenChanged(watchedControlPlaneFields),
			engine.Watches(&clusterv1.Machine{}, rotatingCluster),
			engine.Watches(&clusterv1.MachineSet{}, rotatingCluster),
			engine.Watches(&clusterv1.MachineDeployment{}, rotatingCluster),
			engine.Watches(&clusterv1.MachinePool{}, rotatingCluster),
			engine.ReadsUncached(&bootstrapv1.KubeadmConfig{}),
			engine.ReadsUncached(&bootstrapv1.KubeadmConfigTemplate{}),
			engine.ReadsUncached(&corev1.Secret{}),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Writes(machineKind, "patch", "delete"),
			engine.Writes(setKind, "patch"),
			engine.Writes(secretKind, "patch"),
			engine.WritesWorkload(configMapKind, "patch"),
		},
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

// watchedClusterFields leaves out most of the status, which changes with each Machine.
func watchedClusterFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok || !isConcerned(cluster) {
		return ""
	}
	return fmt.Sprint(cluster.Generation, cluster.DeletionTimestamp != nil, cluster.Labels, cluster.Annotations, isInitialized(cluster),
		conditions.Find(cluster.Status.Conditions, clusterv1.RotatingAuthoritiesCondition))
}

// rotatingCluster returns the Cluster of an object if it has a pending rotation.
func rotatingCluster(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	key, cluster := engine.Key{Namespace: object.GetNamespace(), Name: machines.SpecClusterName(object)}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil || !authorities.Pending(cluster) {
		return nil
	}
	return []engine.Key{key}
}

func watchedControlPlaneFields(object client.Object) string {
	return fmt.Sprint(object.GetGeneration(), object.GetAnnotations())
}

func rotatingClustersOfControlPlane(ctx context.Context, reader engine.Reader, controlPlane client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.ClusterList{}, func(cluster *clusterv1.Cluster) bool {
		return cluster.Spec.ControlPlaneRef.Name == controlPlane.GetName() && authorities.Pending(cluster)
	}, client.InNamespace(controlPlane.GetNamespace()), indexes.Referencing(controlPlane.GetName()))
}
