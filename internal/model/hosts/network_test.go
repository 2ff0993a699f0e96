// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func workerNeed(network string, endpointType hostsv1.EndpointType) Need {
	cluster := &clusterv1.Cluster{}
	cluster.Name, cluster.Labels, cluster.Spec.ControlPlaneEndpoint.Host = "demo", map[string]string{"cni": network}, "10.0.0.2"
	cluster.Spec.ClusterNetwork.Pods.CIDRBlocks, cluster.Spec.ClusterNetwork.Services.CIDRBlocks = []string{"10.244.0.0/16"}, []string{"10.96.0.0/16"}
	return NeedOf(cluster, hostsv1.HostClusterSpec{EndpointType: endpointType}, hostsv1.HostMachineSettings{}, false, "")
}

func TestSubnetAndInterface(t *testing.T) {
	host, need := available("a", ""), workerNeed("default", hostsv1.EndpointVirtualIP)
	host.Status.System.NodeAddress = "10.0.1.5/24"
	if got := need.Mismatch(&host); !strings.Contains(got, "not in the subnet of 10.0.0.2") || !strings.Contains(got, "--node-address") {
		t.Errorf("in another subnet: %q", got)
	}
	if got := workerNeed("calico", hostsv1.EndpointVirtualIP).Mismatch(&host); got != "" {
		t.Errorf("with another Pod network: %q", got)
	}
	host.Status.System.OtherAddresses = []string{"192.168.122.1/24", "10.0.0.5/24"}
	if got, claim := need.Mismatch(&host), need.Claim(&host, "", ""); got != "" || claim.NodeAddress != "10.0.0.5" {
		t.Errorf("with a second interface: %q, %+v", got, claim)
	}
	host.Spec.NodeAddress = "10.0.1.5"
	if got := need.Mismatch(&host); !strings.Contains(got, "--node-address 10.0.0.5") {
		t.Errorf("with the user's address: %q", got)
	}
}

func TestSubnetBehindALoadBalancer(t *testing.T) {
	all, need := fleet("", "", ""), workerNeed("default", hostsv1.EndpointLoadBalancer)
	for i, address := range []string{"10.0.1.5/24", "10.0.2.5/24", "10.0.2.6/24"} {
		all[i].Status.System.NodeAddress = address
	}
	if first := need.Among(all); first.Mismatch(&all[0]) == "" || first.Mismatch(&all[2]) != "" {
		t.Error("the first machine does not take the larger subnet")
	}
	all[0].Spec.Claim = need.Claim(&all[0], "", "")
	if got := need.Spare(all, nil); got != nil {
		t.Errorf("a later machine takes %s", got.Name)
	}
	all[1].Spec.Claim = need.Claim(&all[1], "", "")
	if need.Recheck(all[1], Facts{System: all[1].Status.System}, all) == "" {
		t.Error("a machine that chose at the same time keeps its Host")
	}
}

func TestRoutesIntoTheRanges(t *testing.T) {
	need := workerNeed("calico", hostsv1.EndpointVirtualIP)
	for route, refused := range map[string]bool{"10.244.0.0/16": true, "10.96.3.4/32": true, "10.240.0.0/12": true, "10.0.0.0/8": false, "10.245.0.0/16": false} {
		host := available("a", "")
		host.Status.System.Routes = []string{route}
		if got := need.Mismatch(&host); strings.Contains(got, "a route to "+route) != refused {
			t.Errorf("%s: %q", route, got)
		}
		if host.Spec.IgnoreChecks = []hostsv1.Check{hostsv1.CheckRoutes}; need.Mismatch(&host) != "" {
			t.Errorf("%s cannot be ignored", route)
		}
	}
}

func TestWorkerNeedsNoPortsFromOutside(t *testing.T) {
	all, facts := fleet("", ""), Facts{Trials: []PortTrial{{Closed: []int{6443}, Reached: true}}}
	if Errors(CheckPorts(&all[0], facts, all[:1])) == "" {
		t.Error("the only Host is fit with a closed API")
	}
	if got := Errors(CheckPorts(&all[0], facts, all)); got != "" {
		t.Errorf("one of two Hosts is unfit: %s", got)
	}
}

func TestSubnetsWithATunnel(t *testing.T) {
	all := hostsAt("10.0.0.5/24", "10.0.0.6/24", "10.0.0.7/24", "10.0.1.5/32")
	for _, annotation := range []string{"slipway.dev/network-policies", SubnetsAnnotation} {
		cluster := &clusterv1.Cluster{}
		cluster.Labels, cluster.Annotations = map[string]string{"cni": "default"}, map[string]string{annotation: "true"}
		cluster.Spec.ControlPlaneEndpoint.Host = "10.0.0.2"
		need := func(controlPlane bool) Need {
			return NeedOf(cluster, hostsv1.HostClusterSpec{}, hostsv1.HostMachineSettings{}, controlPlane, "")
		}
		if got := need(true).Mismatch(&all[3]); !strings.Contains(got, "virtual IP") {
			t.Errorf("a control plane in another subnet: %q", got)
		}
		for controlPlanes, remote := range map[int32]bool{1: false, 3: true} {
			cluster.Status.ControlPlane = &clusterv1.ClusterControlPlaneStatus{DesiredReplicas: &controlPlanes}
			for _, seed := range "abcdefghijklmnop" {
				if got := need(false).Choose(all, nil, string(seed)); (got == &all[3]) != remote {
					t.Errorf("before %d control planes, a worker takes %s", controlPlanes, got.Name)
				}
			}
		}
	}
}

// routed returns a server whose addresses are each a /32, and which reaches its private network through a gateway.
func routed(name, last string) hostsv1.Host {
	host := available(name, "")
	system := &host.Status.System
	system.NodeAddress, system.OtherAddresses = "203.0.113."+last+"/32", []string{"10.0.0." + last + "/32"}
	system.Routes = []string{"10.0.0.0/16", "10.0.0.1/32", "172.31.1.1/32"}
	return host
}

func TestRoutedPrivateAddress(t *testing.T) {
	all, need := []hostsv1.Host{routed("a", "5"), routed("b", "6")}, workerNeed("calico", hostsv1.EndpointLoadBalancer)
	expect := func(when, want string) {
		t.Helper()
		if got := need.Among(all).Claim(&all[1], "", "").NodeAddress; got != want {
			t.Errorf("%s, the node gets %s, want %s", when, got, want)
		}
	}
	expect("with a private endpoint", "10.0.0.6")
	all[0].Spec.Claim = &hostsv1.HostClaim{Cluster: "demo", Phase: hostsv1.ClaimActive, NodeAddress: "203.0.113.5"}
	expect("beside a node with a public address", "203.0.113.6")
	if got := need.address(&all[0]).String(); got != "203.0.113.5/32" {
		t.Errorf("the existing node has %s", got)
	}
	all[0].Spec.Claim.NodeAddress = "10.0.0.5"
	expect("beside a node with a private address", "10.0.0.6")
	all[1].Status.System.Routes = []string{"10.0.0.5/32"}
	expect("without a common network", "203.0.113.6")
}

func TestAdviceForAPrivateNetwork(t *testing.T) {
	for name, c := range map[string]struct {
		change func(host, other *hostsv1.Host)
		warns  bool
	}{
		"routed": {func(_, _ *hostsv1.Host) {}, true},
		"attached": {func(h, _ *hostsv1.Host) {
			h.Status.System.OtherAddresses, h.Status.System.Routes = []string{"10.0.0.5/24"}, nil
		}, true},
		"chosen":  {func(h, _ *hostsv1.Host) { h.Spec.NodeAddress = "203.0.113.5" }, false},
		"private": {func(h, _ *hostsv1.Host) { h.Status.System.NodeAddress = "192.168.1.5/24" }, false},
		"alone":   {func(_, o *hostsv1.Host) { o.Status.System.OtherAddresses = nil }, false},
		"bridges": {func(h, o *hostsv1.Host) { o.Status.System.OtherAddresses = h.Status.System.OtherAddresses }, false},
	} {
		host, other := routed("a", "5"), routed("b", "6")
		c.change(&host, &other)
		found := CheckFree(&host, Facts{System: host.Status.System}, []hostsv1.Host{host, other})
		if slices.ContainsFunc(found, func(f hostsv1.Finding) bool { return strings.Contains(f.Remedy, "--node-address 10.0.0.5") }) != c.warns {
			t.Errorf("%s: %+v", name, found)
		}
	}
}
