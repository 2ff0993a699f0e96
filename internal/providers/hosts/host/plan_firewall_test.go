// SPDX-License-Identifier: Apache-2.0

package host

import (
	"fmt"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

func TestRulesFollowTheCluster(t *testing.T) {
	closed := func(s *Snapshot) {
		s.Cluster.Annotations = map[string]string{keys.AppliedAnnotation: effective.ClosePorts + "=true a"}
	}
	for name, test := range map[string]struct {
		change func(*Snapshot, *hosts.Facts)
		want   string
	}{
		"a new node":       {func(*Snapshot, *hosts.Facts) {}, "[10.0.0.1 10.0.0.2]"},
		"no firewall":      {func(_ *Snapshot, f *hosts.Facts) { f.System.Firewall = "" }, ""},
		"an ignored one":   {func(s *Snapshot, _ *hosts.Facts) { s.Host.Spec.IgnoreChecks = []hostsv1.Check{hostsv1.CheckFirewall} }, ""},
		"an existing node": {func(_ *Snapshot, f *hosts.Facts) { f.Joined = true }, ""},
		"a request for it": {func(s *Snapshot, f *hosts.Facts) { closed(s); f.Joined = true }, "[10.0.0.1 10.0.0.2]"},
		"Services on its addresses": {func(s *Snapshot, f *hosts.Facts) {
			s.Cluster.Annotations = map[string]string{keys.AppliedAnnotation: effective.NodeAddresses + "=true a", addons.SelectionAnnotation: addons.LoadBalancer}
			before := rules(*s)
			before.NodeAddresses = false
			f.Joined, f.Admitted, f.RulesDigest = true, []string{"10.0.0.1"}, before.Digest()
		}, "[10.0.0.1 10.0.0.2]"},
		"a move":           {func(s *Snapshot, _ *hosts.Facts) { s.Cluster.Spec.Paused = new(true) }, ""},
		"unreadable Nodes": {func(_ *Snapshot, f *hosts.Facts) { f.Admitted = []string{"10.0.0.7"} }, "[10.0.0.1 10.0.0.2 10.0.0.7]"},
		"a Node has left, and one has no Host": {
			func(s *Snapshot, f *hosts.Facts) { f.Admitted, s.Nodes = []string{"10.0.0.7"}, []string{"10.0.0.8"} }, "[10.0.0.1 10.0.0.2 10.0.0.8]",
		},
		"settled": {func(s *Snapshot, f *hosts.Facts) {
			f.Admitted, f.RulesDigest = []string{"10.0.0.1"}, rules(*s).Digest()
		}, ""},
	} {
		s := Snapshot{Others: make([]hostsv1.Host, 3), Machine: &hostsv1.HostMachine{}, Cluster: &clusterv1.Cluster{}}
		for i, cluster := range []string{"", "", "other"} {
			s.Others[i].Spec.Claim = &hostsv1.HostClaim{Cluster: cluster, Phase: hostsv1.ClaimActive}
			s.Others[i].Status.System.NodeAddress = fmt.Sprintf("10.0.0.%d/24", i+1)
		}
		s.Host, s.Inspection.Facts.System.Firewall = &s.Others[0], "ufw"
		test.change(&s, &s.Inspection.Facts)
		if due, got := rulesAreDue(s), fmt.Sprint(rules(s).Nodes); due != (test.want != "") || due && got != test.want {
			t.Errorf("%s: got %t, %s", name, due, got)
		}
	}
}

func TestUpdateLeavesNodesWithServicesWorking(t *testing.T) {
	s := Snapshot{Host: &hostsv1.Host{}, Machine: &hostsv1.HostMachine{}, Cluster: &clusterv1.Cluster{}}
	s.Host.Spec.Claim, s.Inspection.Facts.Joined = &hostsv1.HostClaim{}, true
	s.Cluster.Annotations = map[string]string{keys.AppliedAnnotation: effective.NodeAddresses + "=true a", addons.SelectionAnnotation: addons.LoadBalancer}
	for firewall, isUntouched := range map[string]bool{"": false, "ufw": true} {
		s.Inspection.Facts.System.Firewall, s.Inspection.Facts.Admitted = firewall, nil
		due := rulesAreDue(s)
		s.Inspection.Facts.Admitted = []string{"10.0.0.1"}
		if found := trafficFindings(s); due == isUntouched || (len(found) == 0) != (firewall == "") {
			t.Errorf("with the firewall %q, rules are due: %t; with them and no range of Pods, the findings are %v", firewall, due, found)
		}
	}
}

func TestClosedPortsAreReportedWhenTheHostHasTheRules(t *testing.T) {
	s := Snapshot{Host: &hostsv1.Host{}, Machine: &hostsv1.HostMachine{}, Cluster: &clusterv1.Cluster{}, Nodes: []string{"10.0.0.1"}}
	s.Inspection.Facts.Admitted = s.Nodes
	for _, closes := range []bool{true, false} {
		s.Inspection.Facts.RulesDigest = rules(s).Digest()
		s.Cluster.Annotations = map[string]string{keys.AppliedAnnotation: fmt.Sprint(effective.ClosePorts, "=", closes, " a")}
		before := portsAreClosed(s)
		s.Inspection.Facts.RulesDigest = rules(s).Digest()
		if s.Host.Status.InternalPortsClosed = portsAreClosed(s); before == closes || s.Host.Status.InternalPortsClosed != closes {
			t.Errorf("for %t, the Host reports %t before its rules and %t with them", closes, before, s.Host.Status.InternalPortsClosed)
		}
	}
}
