// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// InPool reports whether a Machine represents a host of a MachinePool, which boots from the pool's bootstrap data. The label
// decides, because it stays when the pool is deleted without its Machines.
func InPool(machine *clusterv1.Machine) bool {
	return machine.Labels[clusterv1.MachinePoolNameLabel] != "" && !machine.Spec.Bootstrap.ConfigRef.IsDefined()
}

// PoolLabels returns the labels of the infrastructure machines and Machines of a MachinePool.
func PoolLabels(pool *clusterv1.MachinePool) map[string]string {
	return map[string]string{clusterv1.ClusterNameLabel: pool.Spec.ClusterName, clusterv1.MachinePoolNameLabel: LabelValue(pool.Name)}
}

// ReplicasManagedExternally reports whether another system sizes a MachinePool. Its provider then sets spec.replicas.
func ReplicasManagedExternally(pool *clusterv1.MachinePool) bool {
	value, found := pool.Annotations[clusterv1.ReplicasManagedByAnnotation]
	return found && value != "false"
}

// AddVersions adds numbers of machines to a list that is sorted like the result of Versions. It changes that list.
func AddVersions(all []clusterv1.StatusVersion, more ...clusterv1.StatusVersion) []clusterv1.StatusVersion {
	for _, added := range more {
		at, found := slices.BinarySearchFunc(all, added, func(a, b clusterv1.StatusVersion) int { return versions.Compare(a.Version, b.Version) })
		if found {
			all[at].Replicas += added.Replicas
		} else {
			all = slices.Insert(all, at, added)
		}
	}
	return all
}
