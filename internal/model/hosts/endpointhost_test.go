// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func hostsAt(addresses ...string) (all []hostsv1.Host) {
	for i, address := range addresses {
		all = append(all, available(address, ""))
		all[i].Status.System.NodeAddress = address
	}
	return all
}

func TestEndpointOnAHost(t *testing.T) {
	for _, tt := range []struct {
		ssh  hostsv1.SSHServer
		want string
	}{
		{hostsv1.SSHServer{Address: "192.0.2.1", Port: 22}, "192.0.2.1"}, {hostsv1.SSHServer{Address: "192.0.2.1", Port: 2201}, "10.0.0.5"},
		{hostsv1.SSHServer{Address: "a.example"}, "10.0.0.5"}, {hostsv1.SSHServer{Address: "127.0.0.1"}, "10.0.0.5"},
	} {
		all := hostsAt("10.0.0.5/24")
		all[0].Spec.SSHServer = tt.ssh
		got, problem := ChooseEndpoint(&clusterv1.Cluster{}, hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost}, all, nil)
		if got.Host != tt.want || problem != "" {
			t.Errorf("%+v: got %v, %q", tt.ssh, got, problem)
		}
	}
}

func TestClustersDoNotShareTheHostOfAnEndpoint(t *testing.T) {
	all, cluster, spec := hostsAt("10.0.0.5/24", "10.0.0.6/24"), &clusterv1.Cluster{}, hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost}
	first, _ := ChooseEndpoint(cluster, spec, all, nil)
	others := []hostsv1.HostCluster{{Spec: spec}, {Spec: spec}}
	others[0].Spec.ControlPlaneEndpoint = first
	for i := range others {
		if second, problem := ChooseEndpoint(cluster, spec, all, others[i:i+1]); second == first || problem != "" {
			t.Errorf("after %+v: got %v, %q", others[i].Spec, second, problem)
		}
	}
	if _, problem := ChooseEndpoint(cluster, spec, all, others); !strings.Contains(problem, "no Host fits") {
		t.Errorf("a third cluster: %q", problem)
	}
	spec.ControlPlaneEndpoint.Host = "10.0.0.7"
	if _, problem := ChooseEndpoint(cluster, spec, all, nil); !strings.Contains(problem, "no Host has") {
		t.Errorf("a free address: %q", problem)
	}
}
