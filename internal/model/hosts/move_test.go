// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"net/netip"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestNextAddress(t *testing.T) {
	const none = "invalid IP"
	for name, c := range map[string]struct{ lost, reached, chosen, inSpec, inClaim, virtualIP, want string }{
		"one network":             {lost: "10.0.0.5", reached: "10.9.0.7/24", want: "10.9.0.7"},
		"private link down":       {lost: "10.0.0.5", reached: "192.0.2.7/32", inClaim: "10.0.0.5", want: none},
		"other private network":   {lost: "10.0.0.5", reached: "10.9.0.7/24", inClaim: "10.0.0.5", want: none},
		"same subnet":             {lost: "10.0.0.5", reached: "10.0.0.7/24", inClaim: "10.0.0.5", want: "10.0.0.7"},
		"public beside private":   {lost: "192.0.2.5", reached: "192.0.2.7/32", inClaim: "192.0.2.5", want: "192.0.2.7"},
		"VPN is late":             {lost: "100.64.0.5", reached: "192.0.2.7/32", inClaim: "100.64.0.5", want: none},
		"SSH through a VPN":       {lost: "192.0.2.5", reached: "100.64.0.5/32", inClaim: "192.0.2.5", want: none},
		"SSH through a later VPN": {lost: "10.0.0.5", reached: "100.64.0.5/32", want: none},
		"behind a carrier's NAT":  {lost: "100.64.0.5", reached: "100.70.0.7/24", want: "100.70.0.7"},
		"spec has the lost one":   {lost: "10.0.0.5", reached: "10.0.0.7/24", inSpec: "10.0.0.5", want: none},
		"spec has a new one":      {lost: "10.0.0.5", reached: "192.0.2.7/32", inSpec: "10.0.0.8", chosen: "10.0.0.8/24", want: "10.0.0.8"},
		"outside the virtual IP":  {lost: "10.0.0.5", reached: "10.9.0.7/24", virtualIP: "10.0.0.100", want: none},
		"SSH at the virtual IP":   {lost: "10.0.0.5", reached: "10.0.0.100/24", virtualIP: "10.0.0.100", want: none},
		"beside the virtual IP":   {lost: "10.0.0.5", reached: "10.0.0.7/24", virtualIP: "10.0.0.100", want: "10.0.0.7"},
		"SSH over IPv6 or tunnel": {lost: "10.0.0.5", virtualIP: "10.0.0.100", want: none},
	} {
		host := &hostsv1.Host{Spec: hostsv1.HostSpec{NodeAddress: c.inSpec, Claim: &hostsv1.HostClaim{NodeAddress: c.inClaim}}}
		facts := Facts{Joined: true, AddressLost: true, System: hostsv1.HostSystem{NodeAddress: c.lost + "/32"}}
		facts.Move.Reached, _ = netip.ParsePrefix(c.reached)
		facts.Move.Chosen, _ = netip.ParsePrefix(c.chosen)
		facts.Move.VirtualIP, _ = netip.ParseAddr(c.virtualIP)
		if got := NextAddress(host, facts).String(); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestEndpointOfAHostIsLedOnlyAfterAMove(t *testing.T) {
	spec := hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost, ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: "192.0.2.5"}}
	for addresses, moved := range map[[2]string]bool{
		{"192.0.2.5", "192.0.2.5"}: false, {"192.0.2.5", "10.0.0.5"}: false, {"a.example.com", "10.0.0.5"}: false,
		{"192.0.2.7", "192.0.2.7"}: true, {"192.0.2.7", "10.0.0.5"}: true, {"a.example.com", "192.0.2.7"}: true,
	} {
		host := hostsv1.Host{}
		host.Spec.Address, host.Status.System.NodeAddress = addresses[0], addresses[1]+"/32"
		if got := UnlessAtEndpoint(spec, []hostsv1.APIServer{{Address: endpointOn(&host)}}, []hostsv1.Host{host}); (got != nil) != moved {
			t.Errorf("%v: got %v", addresses, got)
		}
	}
}
