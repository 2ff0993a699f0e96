// SPDX-License-Identifier: Apache-2.0

package features

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestOfOtherProvider(t *testing.T) {
	for kind, want := range map[string]bool{
		"": false, "HostCluster": false, "DockerMachineTemplate": false, "DevMachinePool": false, "DockerMachinePoolTemplate": false,
		"AWSCluster": true, "AWSMachineTemplate": true, "AzureMachinePool": true, "HostedMachine": true, "DevOpsCluster": true,
	} {
		if got := OfOtherProvider(kind); got != want || (Logs.Check(kind) != nil) != want {
			t.Errorf("%q: got %v and %v", kind, got, Logs.Check(kind))
		}
	}
}

func TestOneHostInACloudSuffices(t *testing.T) {
	cluster, machines := &clusterv1.Cluster{}, make([]clusterv1.Machine, 2)
	cluster.Spec.InfrastructureRef.Kind = "AWSCluster"
	machines[0].Spec.InfrastructureRef.Kind, machines[1].Spec.InfrastructureRef.Kind = "AWSMachine", "HostMachine"
	for count, refused := range []bool{true, true, false} {
		if err := Volumes.CheckMachines(cluster, machines[:count]); (err != nil) != refused {
			t.Errorf("with %d Machines: %v", count, err)
		}
	}
}
