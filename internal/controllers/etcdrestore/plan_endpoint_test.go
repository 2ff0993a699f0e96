// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
)

func TestRestoreAtTheEndpointOfAHost(t *testing.T) {
	machine, one := &clusterv1.Machine{}, []string{"a"}
	machine.Name, machine.Labels, machine.Spec.InfrastructureRef.Kind = "a", map[string]string{clusterv1.MachineControlPlaneLabel: ""}, "HostMachine"
	machine.Status.Addresses = []clusterv1.MachineAddress{{Address: "192.0.2.1"}}
	s := state{Snapshot: Snapshot{Cluster: &clusterv1.Cluster{}}, controlPlanes: []*clusterv1.Machine{machine}}
	for host, limited := range map[string]bool{"192.0.2.1": true, "192.0.2.100": false} {
		s.Cluster.Spec.ControlPlaneEndpoint = clusterv1.APIEndpoint{Host: host, Port: 6443}
		for name, proposal := range map[string]restore.Proposal{"intact": {Survivors: one, Target: "a"}, "deleting": {Survivors: one}, "lost": {Lost: one}} {
			if notes, refusal := endpointLimits(s, proposal); (refusal != "") != (limited && name == "deleting") || (notes != nil) != (limited && name == "lost") {
				t.Errorf("%s, %s: got %q, %q", host, name, notes, refusal)
			}
		}
	}
}
