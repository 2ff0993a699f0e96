// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestPinnedGroupAwaitsItsOwnVersion(t *testing.T) {
	var deployment clusterv1.MachineDeployment
	deployment.Labels = map[string]string{clusterv1.ClusterTopologyOwnedLabel: "", clusterv1.ClusterTopologyMachineDeploymentNameLabel: "a"}
	deployment.Spec.Template.Spec.Version = "v1.37.1"
	for pin, want := range map[string]bool{"": true, "1.37.1": false, "v1.37.2": true} {
		cluster := &clusterv1.Cluster{Spec: clusterv1.ClusterSpec{Topology: clusterv1.Topology{Version: "v1.37.3"}}}
		cluster.Spec.Topology.Workers.MachineDeployments = []clusterv1.MachineDeploymentTopology{{Name: "a", Version: pin}}
		if got := (Group{Object: clustertree.OfMachineDeployment(deployment)}).awaitsVersion(cluster); got != want {
			t.Errorf("pin %q: got %t", pin, got)
		}
	}
}
