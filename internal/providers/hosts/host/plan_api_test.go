// SPDX-License-Identifier: Apache-2.0

package host

import (
	"fmt"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestAPIServersFollowTheControlPlanes(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Snapshot)
		want   string
	}{
		"a new node":    {func(*Snapshot) {}, "[10.0.0.2 10.0.0.3]"},
		"a virtual IP":  {func(s *Snapshot) { s.HostCluster = nil }, ""},
		"a lost status": {func(s *Snapshot) { s.HostCluster.Status.APIServers = nil }, ""},
		"a move":        {func(s *Snapshot) { s.Cluster.Spec.Paused = new(true) }, ""},
		"another claim": {func(s *Snapshot) { s.Inspection.Facts.ClaimID = "other" }, ""},
		"settled":       {func(s *Snapshot) { s.Inspection.Facts.APIDigest = apiServers(*s).Digest() }, ""},
		"a replacement": {func(s *Snapshot) {
			s.Inspection.Facts.APIDigest = apiServers(*s).Digest()
			s.HostCluster.Status.APIServers[0].Host = "h4"
		}, "[10.0.0.3 10.0.0.4]"},
	} {
		s := Snapshot{Others: make([]hostsv1.Host, 4), Cluster: &clusterv1.Cluster{}, HostCluster: &hostsv1.HostCluster{}}
		for i := range s.Others {
			s.Others[i].Name, s.Others[i].Spec.Claim = fmt.Sprint("h", i+1), &hostsv1.HostClaim{Phase: hostsv1.ClaimActive}
			s.Others[i].Status.System.NodeAddress = fmt.Sprintf("10.0.0.%d/32", i+1)
		}
		s.HostCluster.Status.APIServers = []hostsv1.APIServer{{Host: "h2", Address: "192.0.2.2"}, {Host: "h3", Address: "192.0.2.3"}}
		s.Host, s.Inspection.Facts.System = &s.Others[0], s.Others[0].Status.System
		test.change(&s)
		got := ""
		if apiServersAreDue(s) {
			got = fmt.Sprint(apiServers(s).Servers)
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
