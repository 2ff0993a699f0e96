// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

func TestNewClusterNeedsOneSubnet(t *testing.T) {
	b, cluster := newBench(t), &clusterv1.Cluster{}
	cluster.Name, cluster.Labels, cluster.Spec.ControlPlaneEndpoint.Host = "demo", map[string]string{"cni": "default"}, "10.0.0.2"
	for _, endpointType := range []hostsv1.EndpointType{hostsv1.EndpointVirtualIP, hostsv1.EndpointLoadBalancer} {
		layout, all := Layout{Cluster: cluster, Infrastructure: hostsv1.HostClusterSpec{EndpointType: endpointType}}, make([]hostsv1.Host, 2)
		layout.Groups = []Group{{Replicas: 2, Need: hosts.NeedOf(cluster, layout.Infrastructure, hostsv1.HostMachineSettings{}, false, "")}}
		for i, address := range []string{"10.0.0.5/24", "10.0.1.5/24"} {
			all[i].Name = address
			all[i].Status = hostsv1.HostStatus{State: hostsv1.HostAvailable, System: hostsv1.HostSystem{Architecture: "amd64", NodeAddress: address}}
		}
		wantError(t, layout.CheckNew(t.Context(), b.Client, all), "would get 1", "not in the subnet", "--node-address")
		all[1].Status.System.OtherAddresses = []string{"10.0.0.6/24"}
		b.ok(layout.CheckNew(t.Context(), b.Client, all))
	}
}

func TestRolloutDoesNotCountOnAHostThatBecomesUnfit(t *testing.T) {
	pool := make([]hostsv1.Host, 1)
	pool[0].Name, pool[0].Spec.Claim = "a", &hostsv1.HostClaim{Phase: hostsv1.ClaimActive}
	pool[0].Status.Findings = []hostsv1.Finding{{Check: hostsv1.CheckFirewall, Severity: hostsv1.SeverityError}}
	stuck := roll(pool, []rolling{{Group: Group{Replicas: 1}, old: []string{"a"}, deletesFirst: true}})
	if stuck == nil {
		t.Fatal("the rollout may delete the only machine")
	}
	wantError(t, stuck.refusal(pool), "failing the check Firewall")
}
