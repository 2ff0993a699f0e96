// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"strings"
	"testing"
	"time"
)

func TestOutages(t *testing.T) {
	now := time.Unix(1e9, 0)
	type state struct {
		View
		Circumstances
	}
	const dnsFails, servicesFail = "DNS fails: silence", "Services fail: silence"
	report := func(s *state, answer string) {
		s.Addons[0].Ready, s.Addons[0].Trouble = 1, Trouble{Pod: "p", Node: "n", Since: now}.WithAnswer(answer)
	}
	stopDNS := func(s *state, trouble Trouble) {
		trouble.Pod, trouble.Node = "coredns-a", "n"
		s.DNSServed, s.Addons[2].Ready, s.Addons[2].Trouble = false, 0, trouble
	}
	deleteDNS := func(s *state) { s.DNSServed, s.Addons = false, s.Addons[:2] }
	const none = "DNS is down; coredns has 0 of 2 Pods ready: Pod kube-system/coredns-a on Node n: "
	for name, c := range map[string]struct {
		change        func(*state)
		reason, start string
	}{
		"DNS on a dead node": {func(s *state) { stopDNS(s, Trouble{NodeSilent: true}) }, NotServingReason, none + nodeSilent},
		"half of it":         {func(s *state) { s.Addons[2].Ready, s.Addons[2].Trouble.NodeSilent = 1, true }, NodeSilentReason, "coredns"},
		"broken Corefile":    {func(s *state) { stopDNS(s, Trouble{Fault: Exits, Cause: "it exits"}) }, FailingReason, none},
		"first start":        {func(s *state) { stopDNS(s, Trouble{Since: now}) }, StartingReason, "coredns"},
		"missed by an agent": {func(s *state) { stopDNS(s, Trouble{Since: now}); report(s, dnsFails) }, NotServingReason, none},
		"scaled to 0": {func(s *state) { s.DNSServed, s.Addons[2] = false, Addon{Name: CoreDNS, Absence: ScaledToZero} },
			NotServingReason, "DNS is down; coredns is scaled to 0"},
		"deleted":            {deleteDNS, NotServingReason, "DNS is down; coredns does not exist"},
		"just deleted":       {func(s *state) { deleteDNS(s); s.NotReadySince = now }, StartingReason, "coredns does not exist"},
		"not installed yet":  {func(s *state) { deleteDNS(s); s.NodesPending = true }, StartingReason, ""},
		"removed on purpose": {func(s *state) { deleteDNS(s); report(s, dnsFails); s.Expected = nil }, "Ready", ""},
		"another server":     {func(s *state) { s.Addons = s.Addons[:2] }, "Ready", ""},
		"no Service":         {func(s *state) { s.DNSServed, s.DNSAbsence = false, Deleted }, NotServingReason, "DNS is down; the Service kube-dns does not"},
		"no kube-proxy":      {func(s *state) { s.Addons = []Addon{s.Addons[0], s.Addons[2]} }, NotServingReason, "kube-proxy does not exist"},
		"another network":    {func(s *state) { s.Addons = s.Addons[2:] }, "Ready", ""},
		"no network":         {func(s *state) { s.Addons, s.NetworkDeleted = s.Addons[1:], true }, NotServingReason, "slipway-network does not exist"},
		"report": {func(s *state) { report(s, dnsFails) },
			NetworkFailingReason, "slipway-network has 1 of 2 Pods ready: Pod kube-system/p on Node n: DNS fails"},
		"report of a dead node": {func(s *state) { report(s, servicesFail); s.Addons[0].Trouble.NodeSilent = true }, NodeSilentReason, ""},
	} {
		s := state{View{Read: true, DNSServed: true}, Circumstances{Now: now, NotReadySince: now.Add(-time.Minute), Expected: Names}}
		for _, name := range Names {
			s.Addons = append(s.Addons, Addon{Name: name, Desired: 2, Ready: 2})
		}
		c.change(&s)
		all, recheck := s.Conditions(s.Circumstances)
		if got := all[0]; got.Reason != c.reason || !strings.HasPrefix(got.Message, c.start) ||
			got.Reason == StartingReason && !recheck.After(now) {
			t.Errorf("%s: %s: %s, recheck at %s", name, got.Reason, got.Message, recheck)
		}
	}
}
