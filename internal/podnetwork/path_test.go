// SPDX-License-Identifier: Apache-2.0

package main

import (
	"net/netip"
	"strings"
	"testing"
)

var testPair = pair{tunnelEnd{UID: "a", Pods: netip.MustParsePrefix("10.244.1.0/24")}, tunnelEnd{UID: "b", Pods: netip.MustParsePrefix("10.244.2.0/24")}}

// Each letter is a round with answers on the direct route (d), through the tunnel (t), on both ways (b) or on none (-).
func TestPathChoice(t *testing.T) {
	times := strings.Repeat
	for name, tt := range map[string]struct {
		rounds  string
		changes int
	}{
		"earlier agent":         {times("-", 100), 0},
		"closed port":           {times("d", 100), 0},
		"some loss":             {times("tttb-", 100), 0},
		"foreign sources":       {times("t", 100), 1},
		"restart of the other":  {times("t", 6) + times("-", 100), 1},
		"unreliable direct way": {times(times("t", 6)+times("b", 29), 10), 1},
		"repaired network":      {times("t", 6) + times("b", 30), 2},
		"tunnel removed":        {times("t", 6) + "ddd", 2},
	} {
		leader, follower, changes := &path{pair: testPair}, &path{pair: pair{testPair.other, testPair.own}}, 0
		for _, round := range tt.rounds {
			before := leader.tunneled()
			for throughTunnel, answers := range map[bool]string{true: "tb", false: "db"} {
				if strings.ContainsRune(answers, round) {
					leader.receive(follower.message()|probeAnswer, throughTunnel)
				}
			}
			if leader.endRound(); leader.tunneled() != before {
				changes++
			}
			if follower.receive(leader.message(), true); follower.tunneled() != leader.tunneled() {
				t.Fatalf("%s: the nodes disagree", name)
			}
		}
		if changes != tt.changes {
			t.Errorf("%s: the path changed %d times; want %d", name, changes, tt.changes)
		}
	}
}

func FuzzProbe(f *testing.F) {
	f.Add(testPair.encode(probeChosen))
	f.Add(testPair.encode(0)[:16])
	f.Add(pair{}.encode(probeChosen))
	f.Fuzz(func(t *testing.T, packet []byte) {
		if message, ok := testPair.decode(packet); ok != strings.HasPrefix(string(packet), string(testPair.encode(message))) {
			t.Errorf("%x: got %d, %v", packet, message, ok)
		}
	})
}

func TestInvalidTunnelSettings(t *testing.T) {
	for _, setting := range []string{"TUNNEL=on", "TUNNEL_PORT=0", "TUNNEL_PORT=65536", "TUNNEL_PORT=10283", "TUNNEL_MTU=1k", "TUNNEL_MTU=99999999999999999999"} {
		name, value, _ := strings.Cut(setting, "=")
		_, err := parseTunnelSettings(func(key string) string { return map[string]string{name: value}[key] })
		if err == nil || !strings.HasPrefix(err.Error(), name+" is") {
			t.Errorf("%s: got %v", setting, err)
		}
	}
}
