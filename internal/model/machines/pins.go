// SPDX-License-Identifier: Apache-2.0

package machines

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// PinnedVersion returns the version that a topology states for the group of workers in the labels of an object. It is empty if the
// group follows the control plane. The Cluster may be nil.
func PinnedVersion(cluster *clusterv1.Cluster, labels map[string]string) string {
	if cluster == nil {
		return ""
	}
	workers := &cluster.Spec.Topology.Workers
	for i := range workers.MachineDeployments {
		if group := &workers.MachineDeployments[i]; group.Version != "" && group.Name == labels[clusterv1.ClusterTopologyMachineDeploymentNameLabel] {
			return versions.Full(group.Version)
		}
	}
	for i := range workers.MachinePools {
		if group := &workers.MachinePools[i]; group.Version != "" && group.Name == labels[clusterv1.ClusterTopologyMachinePoolNameLabel] {
			return versions.Full(group.Version)
		}
	}
	return ""
}
