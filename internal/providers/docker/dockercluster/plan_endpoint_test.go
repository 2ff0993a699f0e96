// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"net/netip"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

func TestLoadBalancerListensOnThePortOfItsEndpoint(t *testing.T) {
	for host, want := range map[string]bool{"": true, "172.18.0.2": true, "proxy.example.com": false, "192.0.2.1": false} {
		s := Snapshot{DockerCluster: &infrav1.DockerCluster{}}
		s.DockerCluster.Spec.ControlPlaneEndpoint = infrav1.APIEndpoint{Host: host, Port: 7777}
		s.LoadBalancer.Value.Address = netip.MustParseAddr("172.18.0.2")
		config, _, err := desiredConfig(newState(s))
		if err != nil || strings.Contains(config, "bind *:7777\n") != want || strings.Count(config, "bind *:6443\n") != 1 {
			t.Errorf("host %q: %v\n%s", host, err, config)
		}
		s.Cluster = &clusterv1.Cluster{Spec: clusterv1.ClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: host, Port: 7777}}}
		s.DockerCluster.Spec.ControlPlaneEndpoint.Host = ""
		if port := frontendPort(newState(s)); (port == 7777) != want {
			t.Errorf("host %q only in the Cluster: the port is %d", host, port)
		}
	}
}
