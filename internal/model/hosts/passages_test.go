// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestClosedPortsOfAJoin(t *testing.T) {
	tunnel, encrypted := PodNetwork{TunnelPort: DefaultTunnelPort}, PodNetwork{Encrypts: true, TunnelPort: DefaultTunnelPort}
	for name, c := range map[string]struct {
		network      PodNetwork
		bits         int
		controlPlane bool
		// drops has a pattern for each peer, for texts such as "udp 8483 true".
		drops []string
		want  string
	}{
		"only TCP passes to a rented server": {encrypted, 32, false, []string{"udp .* true", "udp .* true"}, "8484"},
		"only TCP leaves it":                 {tunnel, 32, false, []string{"udp .* false"}, "8483"},
		"no tunnel is needed with WireGuard": {encrypted, 32, false, []string{"8483|10283"}, ""},
		"another port of the tunnel":         {PodNetwork{TunnelPort: 4789}, 32, false, []string{"udp"}, "4789 4789"},
		"no tunnel, or another network":      {PodNetwork{}, 32, false, []string{"udp"}, ""},
		"neighbors with a direct route":      {tunnel, 24, false, []string{"8483"}, ""},
		"neighbors with a tunnel":            {tunnel, 24, false, []string{"10283"}, ""},
		"neighbors without UDP":              {tunnel, 24, false, []string{"udp .* true"}, "8483 10283"},
		"neighbors that must use the tunnel": {PodNetwork{TunnelPort: 8483, TunnelAlways: true}, 24, false, []string{"8483 true"}, "8483"},
		"the fault of one node":              {encrypted, 32, true, []string{".", "nothing"}, ""},
		"a worker needs no etcd":             {tunnel, 32, false, []string{"2379|2380|6443 true|10250 false"}, ""},
		"a worker needs these":               {tunnel, 32, false, []string{"tcp"}, "10250 6443"},
		"a control plane needs etcd":         {tunnel, 32, true, []string{"2380 true"}, "2380"},
		"no trial could be made":             {tunnel, 32, false, nil, ""},
	} {
		own := Side{Host: "new", Address: netip.PrefixFrom(netip.MustParseAddr("10.0.0.9"), c.bits)}
		if c.controlPlane {
			own.APIPort, own.Etcd = 6443, true
		}
		var trials []JoinTrial
		for _, pattern := range c.drops {
			trial := NewJoinTrial(c.network, own, Side{"old", netip.PrefixFrom(netip.MustParseAddr("10.0.0.1"), c.bits), 6443, true})
			trial.Closed = slices.DeleteFunc(slices.Clone(trial.Tried), func(p Passage) bool {
				return !regexp.MustCompile(pattern).MatchString(fmt.Sprintf("%s %d %t", p.Protocol, p.Port, p.Inbound))
			})
			trials = append(trials, trial)
		}
		text := ClosedPorts(trials)
		if got := strings.Join(regexp.MustCompile(`\d{4,}`).FindAllString(text, -1), " "); got != c.want {
			t.Errorf("%s: got %q; want the ports %q", name, text, c.want)
		}
	}
}
