// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestOnlyAVirtualIPCollidesWithAHost(t *testing.T) {
	all := make([]hostsv1.Host, 1)
	all[0].Spec.Address = "10.0.0.2"
	for _, test := range []struct {
		address string
		kind    hostsv1.EndpointType
		want    bool
	}{{"10.0.0.2", "", true}, {"10.0.0.3", "", false}, {"10.0.0.2", hostsv1.EndpointHost, false}, {"10.0.0.2", hostsv1.EndpointLoadBalancer, false}} {
		spec := hostsv1.HostClusterSpec{EndpointType: test.kind}
		spec.ControlPlaneEndpoint.Host = test.address
		if got := VirtualIPOfHost(&clusterv1.Cluster{}, spec, all); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}
