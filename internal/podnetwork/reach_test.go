// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// peersOf has a word for each peer. A word that ends with + answers.
func peersOf(words string) (in reachInput) {
	in.self, in.probes, in.awaitAPI = node{Name: "self", Created: time.Unix(1000, 0)}, true, func() string { return "" }
	for i, word := range strings.Fields(words) {
		kind, answers := strings.CutSuffix(word, "+")
		n := map[string]node{
			"works":    {Ready: true, Reach: reachReport{Reason: reasonPeerAnswers}},
			"lost":     {Ready: true, Reach: reachReport{Reason: reasonNoPeerAnswers}},
			"alone":    {Ready: true, Reach: reachReport{Reason: reasonNoPeers}},
			"unprobed": {Ready: true, Reach: reachReport{Reason: reasonNoProbes}},
			"down":     {Reach: reachReport{Reason: reasonPeerAnswers}},
			"new":      {},
			"v0.1":     {Ready: true, Agent: agentWithoutProbes},
			"v0.2":     {Ready: true, Agent: agentWithProbes},
			"busy":     {Ready: true},
		}[kind]
		n.Name = fmt.Sprint("n", i)
		in.nodes = append(in.nodes, n)
		in.contacts = append(in.contacts, contact{n.Name, netip.MustParseAddr("10.0.0.9"), netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}), 8484, answers})
	}
	return in
}

func TestNewNodeWaitsForProof(t *testing.T) {
	for peers, held := range map[string]bool{
		"": false, "alone": true, "alone+": false, "works works works": true, "works works+": false, "alone new+": true,
		"down down": false, "new": false, "unprobed": false, "v0.1": false, "v0.1 busy": false, "busy": true, "v0.1 v0.2": true,
	} {
		if v := new(reachJudge).judge(peersOf(peers)); v.held != held || strings.Contains(v.outage, "UDP port 8484") != held {
			t.Errorf("beside %q: got %+v", peers, v)
		}
	}
	in := peersOf("alone+")
	in.awaitAPI = func() string { return "no API" }
	if v := new(reachJudge).judge(in); !v.held || v.outage != "no API" {
		t.Errorf("without the API: got %+v", v)
	}
}

func TestCreationWaitsForAPeerButNotForKubeProxy(t *testing.T) {
	for _, c := range []struct {
		peer  string
		older time.Duration
		held  bool
	}{{"alone+", -10 * time.Second, false}, {"alone+", 20 * time.Second, false}, {"alone", 20 * time.Second, true}, {"alone+", 2 * time.Minute, true}} {
		in := peersOf(c.peer)
		in.awaitAPI, in.nodes[0].Created = func() string { return "no kube-proxy yet" }, in.self.Created.Add(-c.older)
		if v := new(reachJudge).judge(in); v.held != c.held {
			t.Errorf("%+v: got %+v", c, v)
		}
	}
}

func TestNodeThatHasServedIsNeverHeld(t *testing.T) {
	for name, change := range map[string]func(*reachInput){
		"after a reboot":           func(in *reachInput) { in.configured = true },
		"with a deleted file":      func(in *reachInput) { in.self.Ready = true },
		"with both, and NotReady ": func(in *reachInput) { in.self.Reach.Reason = reasonPeerAnswers },
	} {
		in := peersOf("works works")
		change(&in)
		if new(reachJudge).judge(in).held {
			t.Errorf("it is held %s", name)
		}
	}
}

func TestLossOfAllPeers(t *testing.T) {
	excluded := reachReport{Unavailable: true, Reason: reasonNoPeerAnswers}
	for _, c := range []struct {
		peers  string
		before reachReport
		after  time.Duration
		want   string // the status, the reason, and whether the agent is unready
	}{
		{"works works", reachReport{}, lostAfter - time.Second, "false  false"},
		{"works works", reachReport{}, lostAfter, "false NoPeerAnswers false"},
		{"works works", reachReport{}, excludedAfter, "true NoPeerAnswers true"},
		{"works works", excluded, 0, "true NoPeerAnswers true"},
		{"works works+", excluded, 0, "false PeerAnswers false"},
		{"lost lost", excluded, 0, "false NoPeerAnswers false"},
		{"lost lost", reachReport{}, time.Hour, "false NoPeerAnswers true"},
		{"works", reachReport{}, time.Minute, "false NoPeerAnswers false"},
		{"works down", reachReport{}, time.Minute, "false NoPeerAnswers false"},
		{"down down", excluded, time.Hour, "false NoPeers false"},
		{"v0.2 v0.2", reachReport{}, time.Hour, "false NoPeerAnswers true"},
		{"v0.1 v0.1", reachReport{}, time.Hour, "false NoPeers false"},
	} {
		in, judge := peersOf(c.peers), &reachJudge{}
		in.configured, in.self.Reach, in.now = true, c.before, time.Unix(1000, 0)
		judge.judge(in)
		in.now = in.now.Add(c.after)
		v := judge.judge(in)
		if got := fmt.Sprintf("%t %s %t", v.report.Unavailable, v.report.Reason, v.outage != ""); got != c.want || v.held {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestTrimmedNodeKeepsWhatTheJudgeReads(t *testing.T) {
	n := &corev1.Node{Status: corev1.NodeStatus{
		Conditions: []corev1.NodeCondition{
			{Type: corev1.NodeReady, Status: corev1.ConditionTrue}, {Type: corev1.NodeNetworkUnavailable, Status: corev1.ConditionTrue, Reason: "a", Message: "b"},
		},
		Images: []corev1.ContainerImage{{Names: []string{"other"}}, {Names: []string{agentWithoutProbes, agentWithProbes}}},
	}}
	if got, _ := parseNode(relevantFields(trimNode(n)).(*corev1.Node)); !got.Ready || got.Reach != (reachReport{true, "a", "b"}) || got.Agent != agentWithProbes {
		t.Errorf("got %+v", got)
	}
}

func TestNewNodeRepeatsALostProbeAtOnce(t *testing.T) {
	for _, held := range []bool{false, true} {
		p, way := newProber(), &path{pair: testPair}
		p.paths[testPair.other.tunnelAddress()] = way
		p.hurry.Store(held)
		for range 3 {
			p.tick()
		}
		if way.asked != held {
			t.Errorf("held is %t, and a second round has begun: %t", held, way.asked)
		}
	}
}
