// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestMismatch(t *testing.T) {
	pool := func(name string) *metav1.LabelSelector {
		return &metav1.LabelSelector{MatchLabels: map[string]string{"pool": name}}
	}
	cluster := &clusterv1.Cluster{}
	cluster.Spec.ClusterNetwork.Pods.CIDRBlocks = []string{"fd00::/56", "10.244.0.0/16"}
	infrastructure := hostsv1.HostClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: "10.0.0.2"}, HostSelector: pool("a")}
	for _, test := range []struct {
		change func(*Need, *hostsv1.Host)
		want   string
	}{
		{func(n *Need, h *hostsv1.Host) {
			n.Architecture, n.Minimum = "amd64", hostsv1.HostSize{CPUs: 2, Memory: &h.Status.System.Memory, Storage: &h.Status.System.Storage}
		}, ""},
		{func(n *Need, _ *hostsv1.Host) { n.HostSelector = pool("b") }, "not selected by hostSelector pool=b"},
		{func(_ *Need, h *hostsv1.Host) { h.Labels = nil }, "not selected by hostSelector pool=a"},
		{func(n *Need, _ *hostsv1.Host) { n.HostSelector = pool("a b") }, "not selected, because hostSelector is invalid"},
		{func(n *Need, _ *hostsv1.Host) { n.FailureDomain = "r2" }, "not in failure domain r2"},
		{func(n *Need, _ *hostsv1.Host) { n.Architecture = "arm64" }, "not arm64"},
		{func(n *Need, h *hostsv1.Host) { n.Architecture, h.Status = "arm64", hostsv1.HostStatus{} }, ""},
		{func(n *Need, _ *hostsv1.Host) { n.Minimum.CPUs = 3 }, "with fewer than 3 CPUs"},
		{func(n *Need, _ *hostsv1.Host) { n.Minimum.Memory = ptr.To(resource.MustParse("2Gi")) }, "with less than 2Gi of memory"},
		{func(n *Need, _ *hostsv1.Host) { n.Minimum.Storage = ptr.To(resource.MustParse("1Ti")) }, "with less than 1Ti of storage"},
		{func(_ *Need, h *hostsv1.Host) { h.Status.System.Memory = resource.MustParse("1699Mi") }, "with less than the 2 CPUs and 1700 MiB of a control plane"},
		{func(n *Need, h *hostsv1.Host) { h.Status.System.CPUs, n.ControlPlane = 1, false }, ""},
		{func(_ *Need, h *hostsv1.Host) {
			h.Status.System.CPUs, h.Spec.IgnoreChecks = 1, []hostsv1.Check{hostsv1.CheckSize}
		}, ""},
		{func(_ *Need, h *hostsv1.Host) { h.Status.System.NodeAddress = "10.0.0.5/8" }, "in a network that overlaps the Cluster's range 10.244.0.0/16"},
		{func(_ *Need, h *hostsv1.Host) { h.Status.System.NodeAddress = "10.0.1.5/24" }, "not in the network of the virtual IP 10.0.0.2"},
		{func(_ *Need, h *hostsv1.Host) { h.Status.System.NodeAddress = "10.0.0.2/24" }, "at the address of the virtual IP 10.0.0.2"},
		{func(n *Need, h *hostsv1.Host) { h.Status.System.NodeAddress, n.VirtualIP = "10.0.1.5/24", netip.Addr{} }, ""},
	} {
		need, host := NeedOf(cluster, infrastructure, hostsv1.HostMachineSettings{}, true, "r1"), available("a", "r1")
		test.change(&need, &host)
		if got := need.Mismatch(&host); !strings.HasPrefix(got, test.want) || test.want == "" && got != "" {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
	worker := NeedOf(cluster, infrastructure, hostsv1.HostMachineSettings{}, false, "")
	infrastructure.EndpointType = hostsv1.EndpointLoadBalancer
	if worker.VirtualIP.IsValid() || NeedOf(cluster, infrastructure, hostsv1.HostMachineSettings{}, true, "").VirtualIP.IsValid() {
		t.Error("a worker, or a control plane behind a load balancer, needs a virtual IP")
	}
}

func fleet(domains ...string) (all []hostsv1.Host) {
	for i, domain := range domains {
		all = append(all, available(fmt.Sprintf("h%02d", i), domain))
	}
	return all
}

func TestExplain(t *testing.T) {
	all := fleet(slices.Repeat([]string{"r1"}, 13)...)
	for i := range 5 {
		all[i].Spec.Claim = &hostsv1.HostClaim{Phase: hostsv1.ClaimActive}
	}
	all[5].Spec.Claim, all[6].Spec.Claim = &hostsv1.HostClaim{Phase: hostsv1.ClaimReleasing}, &hostsv1.HostClaim{Phase: hostsv1.ClaimQuarantined}
	all[7].DeletionTimestamp, all[8].Annotations = &metav1.Time{}, map[string]string{clusterv1.PausedAnnotation: ""}
	all[9].Status.State, all[10].Status, all[11].Spec.FailureDomain = hostsv1.HostForeign, hostsv1.HostStatus{}, "r2"
	all[12].Status = hostsv1.HostStatus{State: hostsv1.HostUnfit, Findings: []hostsv1.Finding{
		{Check: "Disk", Severity: "Error"}, {Check: "Swap", Severity: "Warning"}, {Check: "Disk", Severity: "Error"}, {Check: "Clock", Severity: "Error"},
	}}
	slices.Reverse(all)
	need := Need{FailureDomain: "r1"}
	const want = "no Host fits (assigned to another management cluster or an unknown machine: h09; being cleaned: h05; being removed: h07; " +
		"failing the check Disk, Clock (see slipway host check): h12; in use: h00, h01, h02, 2 more; not checked yet: h10; not in failure domain r1: h11; " +
		"paused: h08; quarantined (see slipway host release): h06); add one with slipway host add"
	if got := need.Explain(all); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if chosen := need.Choose(all, nil, ""); chosen != nil {
		t.Errorf("chose %s", chosen.Name)
	}
	if got := need.Explain(nil); !strings.Contains(got, "has no Hosts") {
		t.Errorf("without Hosts: %s", got)
	}
}

// Workers choose first here, as they may when a cluster is created.
func TestControlPlanesSpreadInAnyOrder(t *testing.T) {
	for seed := range uint64(200) {
		random, all, peers := rand.New(rand.NewPCG(seed, 0)), fleet("r1", "r1", "r1", "r1", "r2", "r3"), map[string]int{}
		for i := range all {
			all[i].Status.System.CPUs += random.Int32N(2)
		}
		for machine := range 6 {
			need, id := Need{ControlPlane: machine >= 3}, fmt.Sprint(seed, machine)
			first := need.Choose(all, peers, id).Name
			random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
			chosen := need.Choose(all, peers, id)
			if chosen.Name != first {
				t.Fatalf("seed %d: chose %s, and %s in another order", seed, first, chosen.Name)
			}
			if chosen.Spec.Claim = (&hostsv1.HostClaim{}); need.ControlPlane {
				peers[chosen.Spec.FailureDomain]++
			}
		}
		if !maps.Equal(peers, map[string]int{"r1": 1, "r2": 1, "r3": 1}) {
			t.Fatalf("seed %d: the control planes are in %v", seed, peers)
		}
	}
}

func TestChoiceAmongHostsOfOneFailureDomain(t *testing.T) {
	all, chosen := fleet("", "", "", "", ""), map[string]bool{}
	all[0].Status.System.CPUs, all[1].Status.System.Memory, all[2].Status.System.Memory = 64, resource.MustParse("64Gi"), resource.MustParse("1710Mi")
	for seed := range 100 {
		chosen[Need{}.Choose(all, nil, fmt.Sprint(seed)).Name] = true
	}
	if got := slices.Sorted(maps.Keys(chosen)); !slices.Equal(got, []string{"h02", "h03", "h04"}) {
		t.Errorf("machines chose %v, want each of the small Hosts", got)
	}
	all[0].Spec.FailureDomain = "r2"
	if got := (Need{ControlPlane: true}).Choose(all, map[string]int{"": 1}, ""); got.Name != "h00" {
		t.Errorf("the second control plane chose %s, but the failure domain counts more than the size", got.Name)
	}
}
