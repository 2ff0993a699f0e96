// SPDX-License-Identifier: Apache-2.0

// Package endpoint holds a virtual IP among the control planes of a cluster. The agents agree by ARP alone, without etcd, the API or a
// list of peers.
package endpoint

import (
	"bytes"
	"time"
)

// tick is the shortest time between two probes. The election counts ticks, not time: an agent that gets no CPU sends no probes, and
// must not conclude that the holder is dead.
const tick = 200 * time.Millisecond

// Durations in ticks.
const (
	takeAfter     = 6 // probes without an answer
	deferFor      = 5 // further probes, if a candidate with a lower MAC address is ready
	rememberFor   = 4 // for how long a message describes its sender
	steadyAfter   = 3 // for how long candidates must be ready before a holder yields to them
	announceEvery = 5
	foreignAfter  = 25 // for how long answers must come without any agent's claim before they count as foreign
	// vacatedAfter is for how long another machine must be silent before its address counts as free. It may only be rebooting.
	vacatedAfter = int(time.Hour / tick)
)

type mac [6]byte

func (m mac) less(other mac) bool { return bytes.Compare(m[:], other[:]) < 0 }

// state is the content of a message. The numbers are part of the protocol between agents of different versions.
type state byte

const (
	answers       state = iota // not from an agent: a kernel uses the address
	waiting                    // the API server is not ready
	candidate                  // the API server is ready
	holding                    // the sender has the address
	holdingFailed              // the same, but its API server has failed
	released                   // the sender has just removed the address
)

type message struct {
	from  mac
	state state
}

// health is the state of the local API server. A doubtful server is no reason to take the address, and none to yield it.
type health int

const (
	failed health = iota
	doubtful
	ready
)

// decision is the result of a step. The agent first adds or removes the address, then sends.
type decision struct {
	hold     bool
	send     state
	announce bool
}

// election is the state machine of one agent. It has no clock and does no I/O.
type election struct {
	self mac
	hold bool

	ticks     int
	silence   int // probes since the last sign of another holder
	steady    int // ticks in a row with a ready candidate
	unclaimed int // ticks with answers since the last claim of an agent
	announced int // the tick of the last announcement
	taken     int // the tick at which this agent took the address
	answerer  mac
	// claimed is whether an agent has ever held the address, and occupied whether another machine had it before that.
	claimed, occupied bool
	peers             map[mac]peer
}

type peer struct {
	state state
	heard int
}

func newElection(self mac) *election { return &election{self: self, peers: map[mac]peer{}} }

// hear notes a message of another machine, and reports whether the next step is urgent.
func (e *election) hear(m message) (urgent bool) {
	if m.state != answers {
		e.peers[m.from] = peer{m.state, e.ticks}
	}
	switch m.state {
	case answers:
		e.silence, e.answerer = 0, m.from
	case holding, holdingFailed:
		e.silence, e.unclaimed, e.claimed, e.occupied = 0, 0, true, false
		e.announced = e.ticks - announceEvery // neighbors may have learned the other holder
	case released:
		if !e.hold && !e.heard(holding, false) && !e.heard(holdingFailed, false) {
			e.silence = takeAfter
			return true
		}
	}
	return false
}

// heard reports whether a peer is in a state; with lower, only peers with a lower MAC address count.
func (e *election) heard(s state, lower bool) bool {
	for from, p := range e.peers {
		if p.state == s && (!lower || from.less(e.self)) {
			return true
		}
	}
	return false
}

// foreign reports whether a machine without a running agent uses the address.
func (e *election) foreign() bool { return e.unclaimed >= foreignAfter }

func (e *election) step(h health) decision {
	e.age()
	switch {
	case e.hold && e.outranked(h):
		e.hold = false
	case e.hold && h == failed && e.steady >= steadyAfter:
		e.hold, e.silence = false, 0
		return decision{send: released}
	case !e.hold && h == ready && e.vacant():
		e.hold, e.taken, e.claimed, e.occupied = true, e.ticks, true, false
	}
	e.silence++
	switch {
	case e.hold:
		d := decision{hold: true, send: holding}
		if h == failed {
			d.send = holdingFailed
		}
		// The first announcements are repeated, because one may be lost.
		if e.ticks-e.taken < 3 || e.ticks-e.announced >= announceEvery {
			d.announce, e.announced = true, e.ticks
		}
		return d
	case h == ready:
		return decision{send: candidate}
	}
	return decision{send: waiting}
}

func (e *election) age() {
	e.ticks++
	for from, p := range e.peers {
		if e.ticks-p.heard > rememberFor {
			delete(e.peers, from)
		}
	}
	e.steady++
	if !e.heard(candidate, false) {
		e.steady = 0
	}
	if e.silence == 0 {
		e.unclaimed++
	} else if e.silence >= takeAfter {
		e.unclaimed = 0
	}
	e.occupied = e.occupied || e.foreign() && !e.claimed
}

// outranked decides between two holders: a working API server wins, then the lower MAC address.
func (e *election) outranked(h health) bool {
	if h == failed {
		return e.heard(holding, false) || e.heard(holdingFailed, true)
	}
	return e.heard(holding, true)
}

func (e *election) vacant() bool {
	if e.occupied {
		return e.silence >= vacatedAfter
	}
	return e.silence >= takeAfter+deferFor || e.silence >= takeAfter && !e.heard(candidate, true)
}
