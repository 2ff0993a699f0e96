// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"crypto/sha256"
	"time"
)

const (
	probeTick = 300 * time.Millisecond
	// idleTicks is the pause between two rounds of probes while nothing is in doubt.
	idleTicks = int(resyncInterval / probeTick)

	// A pair leaves the direct route after two seconds and returns after five minutes, so an unreliable network does not make it flap.
	roundsToTunnel, roundsToDirect = 6, 30
	roundsToReport                 = 3
)

// pair is this node and another one.
type pair struct{ own, other tunnelEnd }

// leads reports whether this node decides for both. Strict rp_filter drops packets unless both directions take the same path.
func (p pair) leads() bool { return p.own.Pods.Addr().Less(p.other.Pods.Addr()) }

// probe is the content of a packet between two agents.
type probe byte

const (
	probeAnswer   probe = 1 << iota
	probeChosen         // path.chosen of the sender
	probeRequired       // path.required of the sender
)

// encode begins with a hash of both UIDs, which ordinary pods cannot read and which differs for a later Node.
func (p pair) encode(message probe) []byte {
	sum := sha256.Sum256([]byte(min(p.own.UID, p.other.UID) + " " + max(p.own.UID, p.other.UID)))
	return append(sum[:16], byte(message))
}

// decode ignores further bytes, which later versions may add.
func (p pair) decode(packet []byte) (probe, bool) {
	rest, ok := bytes.CutPrefix(packet, p.encode(0)[:16])
	if !ok || len(rest) == 0 {
		return 0, false
	}
	return probe(rest[0]), true
}

// path chooses between the direct route and the tunnel for a pair. Each round has one probe on either way. Silence on both changes
// nothing: the other agent may be restarting, or of a version without a tunnel.
type path struct {
	pair
	required, requiredThere bool // a node has no direct route to the other
	chosen                  bool // the leader has chosen the tunnel

	asked, directAnswered, tunnelAnswered bool // the current round
	answers, called                       bool // the last round or this one has an answer on any way; the other agent has asked in this round
	contrary                              int  // consecutive rounds that contradict chosen
	silent                                int  // consecutive rounds without an answer through the tunnel
	wait                                  int  // ticks until the next round
}

func (p *path) tunneled() bool { return p.required || p.requiredThere || p.chosen }

func (p *path) message() (message probe) {
	if p.chosen {
		message |= probeChosen
	}
	if p.required {
		message |= probeRequired
	}
	return message
}

func (p *path) receive(message probe, throughTunnel bool) {
	p.requiredThere = message&probeRequired != 0
	if !p.leads() {
		p.chosen = message&probeChosen != 0
	}
	switch answer := message&probeAnswer != 0; {
	case answer && throughTunnel:
		p.tunnelAnswered = true
	case answer:
		p.directAnswered = true
	}
	p.answers, p.called = p.answers || message&probeAnswer != 0, p.called || message&probeAnswer == 0
	if throughTunnel && p.silent > 0 || !p.answers {
		p.wait = 0 // the other agent has just started
	}
}

// tick reports whether a round begins.
func (p *path) tick() bool {
	if p.asked {
		p.endRound()
	}
	p.wait--
	p.asked = p.wait < 0
	return p.asked
}

func (p *path) endRound() {
	direct, tunnel := p.directAnswered, p.tunnelAnswered
	p.directAnswered, p.tunnelAnswered, p.wait = false, false, idleTicks
	p.answers = direct || tunnel
	if p.called && !p.answers {
		p.wait = 0 // the probes of this round came before the other agent knew this node
	}
	p.called = false
	p.silent++
	if tunnel {
		p.silent = 0
	}
	p.contrary++
	switch decides := p.leads() && !p.required && !p.requiredThere; {
	case decides && !p.chosen && tunnel && !direct:
		p.wait = 0
		if p.contrary >= roundsToTunnel {
			p.chosen, p.contrary = true, 0
		}
	case decides && p.chosen && direct:
		if p.contrary >= roundsToDirect || min(p.contrary, p.silent) >= roundsToReport {
			p.chosen, p.contrary, p.wait = false, 0, 0
		}
	default:
		p.contrary = 0
	}
}
