// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

func TestANamedEndpointKeepsItsDefaults(t *testing.T) {
	for _, test := range [][3]string{{"Name", "Name", "true"}, {"Name", "LoadBalancer", "true"}, {"VirtualIP", "Name", ""}} {
		cluster := &clusterv1.Cluster{}
		cluster.Spec.Topology.ClassRef.Name = builtin.Hosts
		var record Values
		for _, kind := range test[:2] {
			cluster.Spec.Topology.Variables = []clusterv1.ClusterVariable{{Name: "endpointType", Value: clusterv1.JSON{Raw: []byte(`"` + kind + `"`)}}}
			record, _ = Resolve(nil, cluster)
			cluster = record.On(cluster)
			cluster.Status.Initialization.ControlPlaneInitialized = new(true)
		}
		if record[effective.Encrypt].Text != test[2] || record[effective.NodeAddresses].Text != test[2] {
			t.Errorf("a Cluster that began with %s, and has %s now, gets:\n%s", test[0], test[1], record.Encode())
		}
	}
}
