// SPDX-License-Identifier: Apache-2.0

package governor

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines"
)

const kubeadmControlPlane = "KubeadmControlPlane"

// clusterName returns the name of an object's Cluster; empty when it has none.
func clusterName(object client.Object) string {
	if cluster, ok := object.(*clusterv1.Cluster); ok {
		return cluster.Name
	}
	if name := machines.SpecClusterName(object); name != "" {
		return name
	}
	for _, owner := range object.GetOwnerReferences() {
		if owner.Kind == "Cluster" {
			return owner.Name
		}
	}
	return object.GetLabels()[clusterv1.ClusterNameLabel]
}

// inventory has the objects of a cluster that count.
type inventory struct {
	// cluster is nil when it does not exist.
	cluster        *clusterv1.Cluster
	machines, sets kindCounts
}

// kindCounts are the desired number of objects of a kind, and the existing objects in the cache.
type kindCounts struct {
	desired  int
	existing []existingObject
}

type existingObject struct {
	name     string
	deleting bool
}

// countsOf returns the numbers of a kind. Infrastructure machines are not read: each Machine has one.
func (i inventory) countsOf(kind string) kindCounts {
	switch kind {
	case kindMachine:
		return i.machines
	case kindMachineSet:
		return i.sets
	}
	return kindCounts{desired: i.machines.desired}
}

// readInventory reads the objects of a cluster from the cache.
func readInventory(ctx context.Context, reader client.Reader, key client.ObjectKey) (inventory, error) {
	var found inventory
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster); err == nil {
		found.cluster = cluster
	} else if !apierrors.IsNotFound(err) {
		return found, fmt.Errorf("read Cluster %s: %w", key, err)
	}
	deployments, sets, members := &clusterv1.MachineDeploymentList{}, &clusterv1.MachineSetList{}, &clusterv1.MachineList{}
	pools := &clusterv1.MachinePoolList{}
	for _, list := range []client.ObjectList{deployments, sets, pools, members} {
		// The lists are only read, so they need not be copied from the cache.
		if err := reader.List(ctx, list, client.InNamespace(key.Namespace), indexes.MatchingCluster(key.Name), client.UnsafeDisableDeepCopy); err != nil {
			return found, fmt.Errorf("count the objects of Cluster %s: %w", key, err)
		}
	}
	if found.cluster != nil && found.cluster.DeletionTimestamp == nil {
		found.addDesired(deployments.Items, sets.Items, pools.Items)
		replicas, err := controlPlaneReplicas(ctx, reader, found.cluster)
		if err != nil {
			return found, err
		}
		found.machines.desired += replicas
	}
	for i := range sets.Items {
		found.sets.add(&sets.Items[i])
	}
	for i := range members.Items {
		if isManaged(&members.Items[i]) {
			found.machines.add(&members.Items[i])
		}
	}
	return found, nil
}

func (c *kindCounts) add(object client.Object) {
	c.existing = append(c.existing, existingObject{object.GetName(), object.GetDeletionTimestamp() != nil})
}

// addDesired adds the replicas in the specs of workers. The MachineSets of a MachineDeployment do not count,
// because a controller sets their replicas.
func (i *inventory) addDesired(deployments []clusterv1.MachineDeployment, sets []clusterv1.MachineSet, pools []clusterv1.MachinePool) {
	for p := range pools {
		if pools[p].DeletionTimestamp == nil {
			i.machines.desired += replicasOrDefault(pools[p].Spec.Replicas, clusterv1.MaxReplicas)
		}
	}
	for d := range deployments {
		if deployments[d].DeletionTimestamp == nil {
			i.machines.desired += replicasOrDefault(deployments[d].Spec.Replicas, clusterv1.MaxReplicas)
			i.sets.desired++
		}
	}
	for s := range sets {
		owner := metav1.GetControllerOf(&sets[s])
		if sets[s].DeletionTimestamp == nil && (owner == nil || owner.Kind != "MachineDeployment") {
			i.machines.desired += replicasOrDefault(sets[s].Spec.Replicas, clusterv1.MaxReplicas)
			i.sets.desired++
		}
	}
}

// replicasOrDefault limits the replicas to the maximum. The controllers create no machines for a higher
// number, and it would lift the limits of all clusters.
func replicasOrDefault(replicas *int32, maximum int) int {
	if replicas == nil {
		return 1
	}
	return min(int(*replicas), maximum)
}

// controlPlaneReplicas returns the replicas of a KubeadmControlPlane; 0 for other control planes.
func controlPlaneReplicas(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster) (int, error) {
	if cluster.Spec.ControlPlaneRef.Kind != kubeadmControlPlane {
		return 0, nil
	}
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	key := client.ObjectKey{Namespace: cluster.Namespace, Name: cluster.Spec.ControlPlaneRef.Name}
	if err := reader.Get(ctx, key, controlPlane); err != nil {
		if apierrors.IsNotFound(err) {
			return 0, nil
		}
		return 0, fmt.Errorf("read %s %s: %w", kubeadmControlPlane, key, err)
	}
	if controlPlane.DeletionTimestamp != nil {
		return 0, nil
	}
	return replicasOrDefault(controlPlane.Spec.Replicas, controlplanev1.MaxReplicas), nil
}

// isManaged reports whether one of the controllers created a Machine. That includes Machines that have lost
// their owner, which can cause a runaway.
func isManaged(machine *clusterv1.Machine) bool {
	if owner := metav1.GetControllerOf(machine); owner != nil {
		return owner.Kind == "MachineSet" || owner.Kind == clusterv1.MachinePoolKind || owner.Kind == kubeadmControlPlane
	}
	return machine.Labels[clusterv1.MachineSetNameLabel] != "" || machine.Labels[clusterv1.MachineControlPlaneNameLabel] != "" || machines.InPool(machine)
}

// countFleetDesired adds up the desired Machines and MachineSets of all clusters.
func countFleetDesired(ctx context.Context, reader client.Reader) (machineCount, setCount int, err error) {
	deployments, standalone, controlPlanes := &clusterv1.MachineDeploymentList{}, &clusterv1.MachineSetList{}, &controlplanev1.KubeadmControlPlaneList{}
	pools := &clusterv1.MachinePoolList{}
	for _, list := range []client.ObjectList{deployments, standalone, pools, controlPlanes} {
		if err := reader.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil {
			return 0, 0, fmt.Errorf("count the desired machines of all clusters: %w", err)
		}
	}
	var all inventory
	all.addDesired(deployments.Items, standalone.Items, pools.Items)
	for i := range controlPlanes.Items {
		all.machines.desired += replicasOrDefault(controlPlanes.Items[i].Spec.Replicas, controlplanev1.MaxReplicas)
	}
	return all.machines.desired, all.sets.desired, nil
}
