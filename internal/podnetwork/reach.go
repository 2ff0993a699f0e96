// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// The reasons of the Node's condition NetworkUnavailable. Other agents and Slipway's controllers read them.
const (
	reasonPeerAnswers, reasonNoPeerAnswers = "PeerAnswers", "NoPeerAnswers"
	reasonNoPeers, reasonNoProbes          = "NoPeers", "NoProbes"
)

const (
	// lostAfter covers two rounds of probes, and the restart of another agent.
	lostAfter = 15 * time.Second
	// excludedAfter lets the others notice and report a loss that has hit them at the same time.
	excludedAfter = lostAfter + resyncInterval + 5*time.Second
	// reportedAfter outlasts the time for which a Node that is down stays Ready.
	reportedAfter = 90 * time.Second
	// creationTime is the age of the oldest Node up to which a new one belongs to the creation of its cluster.
	creationTime = time.Minute
)

// reachReport is the condition NetworkUnavailable; zero if the Node has none.
type reachReport struct {
	Unavailable     bool
	Reason, Message string
}

func (r reachReport) ours() bool {
	return slices.Contains([]string{reasonPeerAnswers, reasonNoPeerAnswers, reasonNoPeers, reasonNoProbes}, r.Reason)
}

// contact is the result of the probes to one node, on the ways that its Pods can use.
type contact struct {
	name       string
	own, other netip.Addr
	port       int
	answers    bool
}

// reachInput is what the judge knows in one reconcile.
type reachInput struct {
	now      time.Time
	self     node
	nodes    []node
	contacts []contact
	// probes is false if this node answers none. configured is true if it has the CNI configuration.
	probes, configured bool
	// awaitAPI returns why the Service of the API server does not count as reached yet; empty if it does.
	awaitAPI func() string
}

// reachVerdict is the judge's decision.
type reachVerdict struct {
	// held keeps the CNI configuration from a new node, which then stays NotReady.
	held bool
	// report is zero if the condition stays as it is.
	report reachReport
	// outage fails the readiness probe. suspicion replaces the message of another check that fails.
	outage, suspicion string
	// recheck is the time after which the verdict changes without an event; 0 for never.
	recheck time.Duration
}

// reachJudge decides whether a node may take Pods (docs/adr/0120-proof-before-service.md).
type reachJudge struct {
	joined    bool
	lostSince time.Time
}

func (j *reachJudge) judge(in reachInput) (v reachVerdict) {
	witnesses := witnessesOf(in)
	// A node that has served must never turn NotReady here, because health checks would replace its Machine.
	j.joined = j.joined || in.configured || in.self.Ready || in.self.Reach.ours()
	if !j.joined && len(witnesses) > 0 {
		missing := silence(witnesses)
		if anyAnswers(witnesses) {
			missing = ""
			if joinsRunningCluster(in) {
				missing = in.awaitAPI()
			}
		}
		if missing != "" {
			return reachVerdict{held: true, outage: missing}
		}
	}
	j.joined = true
	switch {
	case !in.probes:
		v.report = reachReport{Reason: reasonNoProbes, Message: "this node has no tunnel, so it sends no probes"}
	case anyAnswers(in.contacts):
		v.report = reachReport{Reason: reasonPeerAnswers, Message: "the Pod network reaches another node"}
	case len(witnesses) == 0:
		v.report = reachReport{Reason: reasonNoPeers, Message: "no other Ready node answers probes"}
	default:
		return j.judgeLoss(in, silence(witnesses))
	}
	j.lostSince = time.Time{}
	return v
}

func (j *reachJudge) judgeLoss(in reachInput, message string) (v reachVerdict) {
	j.lostSince = cmp.Or(j.lostSince, in.now)
	lost, working := in.now.Sub(j.lostSince), 0
	for _, step := range []time.Duration{reportedAfter, excludedAfter, lostAfter} {
		if lost < step {
			v.recheck = step - lost
		}
	}
	for _, n := range in.nodes {
		if n.Name != in.self.Name && n.Ready && n.Reach.Reason == reasonPeerAnswers {
			working++
		}
	}
	// One such Node could be a peer that has just died. Two reach each other, so Pods have a better place.
	excluded := working >= 2 && (lost >= excludedAfter || in.self.Reach.Unavailable)
	if lost >= lostAfter || in.self.Reach.Reason == reasonNoPeerAnswers { // the latter is from before a restart
		v.report, v.suspicion = reachReport{excluded, reasonNoPeerAnswers, message}, message
	}
	if excluded || lost >= reportedAfter {
		v.outage = message
	}
	return v
}

// joinsRunningCluster is false for the nodes of a creation. They do not wait for kube-proxy, which requests no processor time, and can take
// ten seconds on a busy node. Their agents have reached the API too, because they know the Nodes.
func joinsRunningCluster(in reachInput) bool {
	return slices.ContainsFunc(in.nodes, func(n node) bool { return in.self.Created.Sub(n.Created) > creationTime })
}

// witnessesOf returns the contacts whose silence means something: their Nodes are Ready, and their agents answer probes.
func witnessesOf(in reachInput) []contact {
	// A kubelet lists only its largest images, so a Node may be as old as the oldest one without showing it.
	someAreOld := slices.ContainsFunc(in.nodes, func(n node) bool { return n.Agent == agentWithoutProbes })
	answering := map[string]bool{}
	for _, n := range in.nodes {
		isOld := !n.Reach.ours() && (n.Agent == agentWithoutProbes || n.Agent == "" && someAreOld)
		answering[n.Name] = n.Ready && !isOld && n.Reach.Reason != reasonNoProbes
	}
	return slices.DeleteFunc(slices.Clone(in.contacts), func(c contact) bool { return !answering[c.name] })
}

func anyAnswers(contacts []contact) bool {
	return slices.ContainsFunc(contacts, func(c contact) bool { return c.answers })
}

// silence names the same node each time, because each new text costs a write.
func silence(witnesses []contact) string {
	c := slices.MinFunc(witnesses, func(a, b contact) int { return cmp.Or(cmp.Compare(a.name, b.name), a.other.Compare(b.other)) })
	return fmt.Sprintf("%sno other node answers on UDP port %d: allow it in both directions between %s and the other nodes, such as %s at %s",
		podsCutOff, c.port, c.own, c.name, c.other)
}
