// SPDX-License-Identifier: Apache-2.0

package host

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

func TestNodeFollowsItsHost(t *testing.T) {
	rewritten := func(_ *Snapshot, f *hosts.Facts) {
		f.AddressLost, f.Move, f.System.NodeAddress = false, hosts.Move{Begun: true}, "192.0.2.7/32"
	}
	for name, test := range map[string]struct {
		change func(*Snapshot, *hosts.Facts)
		want   string
	}{
		"before the rules": {func(_ *Snapshot, f *hosts.Facts) { f.Admitted = []string{"192.0.2.1"} }, "the address 192.0.2.7"},
		"then the rules":   {func(s *Snapshot, f *hosts.Facts) { rewritten(s, f); f.Admitted = []string{"192.0.2.1"} }, "admit 2 nodes"},
		"after a kill":     {rewritten, "the address 192.0.2.7"},
		"done":             {func(s *Snapshot, f *hosts.Facts) { rewritten(s, f); f.Move.Begun = false }, "Claimed []"},
		"paused":           {func(s *Snapshot, _ *hosts.Facts) { s.Cluster.Spec.Paused = new(true) }, "resume the Cluster"},
		"no successor":     {func(_ *Snapshot, f *hosts.Facts) { f.Move = hosts.Move{} }, "--name h1 --node-address ADDRESS"},
		"another server":   {func(_ *Snapshot, f *hosts.Facts) { f.ClaimID = "other" }, "Claimed [] the host has lost its assignment"},
		"a second Host": {func(s *Snapshot, _ *hosts.Facts) {
			s.Twin, s.Machine, s.Cluster = s.Host.DeepCopy(), nil, nil
			s.Host.Name, s.Host.Spec.Claim = "h2", nil
		}, "Unfit [] the server runs the node of Host h1"},
	} {
		s := Snapshot{Host: &hostsv1.Host{}, Machine: &hostsv1.HostMachine{}, Cluster: &clusterv1.Cluster{}}
		s.Host.Namespace, s.Host.Name, s.Host.Finalizers, s.Machine.Spec.ProviderID = "default", "h1", []string{hostsv1.HostFinalizer}, "x"
		s.Host.Spec.Address, s.Host.Spec.Claim = "192.0.2.7", &hostsv1.HostClaim{ID: "a", Phase: hostsv1.ClaimActive}
		s.Inspection.Facts = hosts.Facts{
			ClaimID: "a", Installed: true, Joined: true, AddressLost: true, FreeBytes: 1 << 40, FreePercent: 50,
			System: hostsv1.HostSystem{NodeAddress: "192.0.2.1/32"}, Move: hosts.Move{Reached: netip.MustParsePrefix("192.0.2.7/32")},
		}
		test.change(&s, &s.Inspection.Facts)
		decided := Plan(s)
		got := fmt.Sprintln(decided.Status.State, decided.Actions, hosts.Errors(decided.Status.Findings), invariants(s, decided))
		if !strings.Contains(got, test.want) || len(invariants(s, decided)) > 0 || name == "done" && len(decided.Status.Findings) > 0 {
			t.Errorf("%s: got %s", name, got)
		}
	}
}
