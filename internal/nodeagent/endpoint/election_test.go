// SPDX-License-Identifier: Apache-2.0

package endpoint

import (
	"math/rand/v2"
	"net/http"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"
)

type simulatedAgent struct {
	*election
	health health
	side   int  // agents on the same side of a partition hear each other
	dead   bool // the whole machine
	paused bool // only the agent: the kernel still answers
	next   time.Duration
	inbox  []message
}

// simulation plays agents with a fake clock. Messages wait in an inbox, as in a socket, until the agent runs.
type simulation struct {
	random *rand.Rand
	agents []*simulatedAgent
	now    time.Duration
	loss   float64
	takes  int
	// learned is the holder in the ARP cache of a client on side 0.
	learned *simulatedAgent
}

func newSimulation(seed uint64) *simulation {
	s := &simulation{random: rand.New(rand.NewPCG(seed, 0))}
	for _, i := range s.random.Perm(3 + 2*s.random.IntN(2)) {
		s.agents = append(s.agents, &simulatedAgent{election: newElection(mac{2, byte(i)}), health: ready, next: s.upTo(tick)})
	}
	return s
}

func (s *simulation) upTo(d time.Duration) time.Duration {
	return time.Duration(s.random.Int64N(int64(d)))
}

func (s *simulation) run(d time.Duration) {
	for end := s.now + d; s.now < end; s.now += 10 * time.Millisecond {
		var decided []func() // agents that run at the same moment do not hear each other first
		for _, a := range s.agents {
			if a.dead || a.paused {
				continue
			}
			for _, m := range a.inbox {
				if a.hear(m) {
					a.next = s.now
				}
			}
			if a.inbox = nil; s.now < a.next {
				continue
			}
			held := a.hold
			d := a.step(a.health)
			if a.next = s.now + tick + s.upTo(tick/10); d.hold && !held {
				s.takes++
			}
			decided = append(decided, func() { s.send(a, d) })
		}
		for _, send := range decided {
			send()
		}
	}
}

func (s *simulation) send(from *simulatedAgent, d decision) {
	if d.announce && from.side == 0 {
		s.learned = from
	}
	for _, to := range s.agents {
		if to == from || to.dead || to.side != from.side || s.random.Float64() < s.loss {
			continue
		}
		to.inbox = append(to.inbox, message{from.self, d.send})
		if to.hold && s.random.Float64() >= s.loss {
			from.inbox = append(from.inbox, message{to.self, answers})
		}
	}
}

func (s *simulation) holders() []*simulatedAgent {
	return slices.DeleteFunc(slices.Clone(s.agents), func(a *simulatedAgent) bool { return a.dead || !a.hold })
}

func (s *simulation) expectOneHolder(t *testing.T, seed uint64, after string) *simulatedAgent {
	t.Helper()
	holders := s.holders()
	if len(holders) != 1 || holders[0].health != ready || s.learned != holders[0] {
		t.Fatalf("seed %d, %s: %d holders; want one that is ready and that the client has learned", seed, after, len(holders))
	}
	return holders[0]
}

func TestAddressMovesInTime(t *testing.T) {
	for name, c := range map[string]struct {
		fault func(*simulatedAgent)
		limit time.Duration
	}{
		"the holder dies":     {func(a *simulatedAgent) { a.dead = true }, 2 * time.Second},
		"its API server dies": {func(a *simulatedAgent) { a.health = failed }, 500 * time.Millisecond},
	} {
		for seed := range uint64(200) {
			s := newSimulation(seed)
			s.run(3*time.Second + s.upTo(time.Second))
			c.fault(s.expectOneHolder(t, seed, "the start"))
			s.run(c.limit)
			s.expectOneHolder(t, seed, name)
			if s.takes != 2 {
				t.Fatalf("seed %d, %s: the address was taken %d times; want 2", seed, name, s.takes)
			}
		}
	}
}

func TestOneHolderAfterFaults(t *testing.T) {
	for seed := range uint64(300) {
		s := newSimulation(seed)
		for range 8 {
			s.loss = s.random.Float64() * s.random.Float64()
			for _, a := range s.agents {
				a.side, a.health, a.paused = s.random.IntN(2), health(s.random.IntN(3)), s.random.IntN(5) == 0
			}
			s.run(s.upTo(4 * time.Second))
		}
		s.loss = 0
		for _, a := range s.agents {
			a.side, a.paused, a.health = 0, false, []health{failed, ready}[s.random.IntN(2)]
		}
		s.agents[0].health = ready
		s.run(4 * time.Second)
		holder := s.expectOneHolder(t, seed, "faults")
		s.run(10 * time.Second)
		if s.expectOneHolder(t, seed, "a quiet time") != holder {
			t.Fatalf("seed %d: the address moved without a fault", seed)
		}
	}
}

func TestBusyMachinesDoNotMoveTheAddress(t *testing.T) {
	for seed := range uint64(100) {
		s := newSimulation(seed)
		s.run(3 * time.Second)
		s.loss = 0.02
		for range 30 {
			for _, a := range s.agents {
				a.paused, a.health = s.random.IntN(2) == 0, []health{doubtful, ready}[s.random.IntN(2)]
			}
			s.run(s.upTo(3 * time.Second))
		}
		if s.takes != 1 || len(s.holders()) != 1 {
			t.Fatalf("seed %d: the address was taken %d times, and has %d holders", seed, s.takes, len(s.holders()))
		}
	}
}

func TestFailedHolderKeepsTheAddressWithoutSuccessor(t *testing.T) {
	s := newSimulation(1)
	s.run(3 * time.Second)
	holder := s.expectOneHolder(t, 1, "the start")
	for _, a := range s.agents {
		if a != holder {
			a.health = doubtful
		}
	}
	s.run(2 * time.Second)
	holder.health = failed
	if s.run(time.Minute); s.takes != 1 || len(s.holders()) != 1 {
		t.Errorf("the address was taken %d times, and has %d holders", s.takes, len(s.holders()))
	}
}

func TestFirstControlPlaneTakesTheAddressAtOnce(t *testing.T) {
	e := newElection(mac{2})
	for range takeAfter {
		e.step(failed)
	}
	if d := e.step(ready); !d.hold || !d.announce {
		t.Errorf("the first step with a ready API server decides %+v", d)
	}
}

func TestForeignMachineIsReported(t *testing.T) {
	for _, isAgent := range []bool{false, true} {
		e := newElection(mac{2})
		for range 2 * foreignAfter {
			if isAgent {
				e.hear(message{mac{4}, holding})
			}
			e.hear(message{mac{4}, answers})
			if e.step(ready).hold {
				t.Fatal("took an address that is in use")
			}
		}
		if e.foreign() == isAgent {
			t.Errorf("the holder is an agent: %t, and counts as foreign: %t", isAgent, e.foreign())
		}
	}
}

func TestAddressOfRebootingMachineStaysFree(t *testing.T) {
	e := newElection(mac{2})
	for range 2 * foreignAfter {
		e.hear(message{mac{4}, answers})
		e.step(failed)
	}
	silence := 0
	for ; !e.step(ready).hold && silence < 2*vacatedAfter; silence++ {
	}
	if waited := time.Duration(silence) * tick; waited < 59*time.Minute || waited > 61*time.Minute {
		t.Errorf("took the address after %s", waited)
	}
}

func TestHealth(t *testing.T) {
	m, start := &monitor{}, time.Unix(1000, 0)
	for i, c := range []struct {
		status int
		err    error
		after  time.Duration
		want   health
	}{
		{http.StatusInternalServerError, nil, 0, failed},
		{http.StatusUnauthorized, nil, time.Hour, ready},
		{http.StatusInternalServerError, nil, 0, ready},
		{0, syscall.ETIMEDOUT, doubtAfter, doubtful},
		{http.StatusInternalServerError, nil, failAfter, failed},
		{http.StatusOK, nil, 0, ready},
		{0, syscall.ECONNREFUSED, 0, failed},
	} {
		m.begin(start)
		m.end(c.status, c.err)
		if got := m.health(start.Add(c.after)); got != c.want {
			t.Errorf("check %d: health is %d; want %d", i, got, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	address := netip.MustParseAddr("192.0.2.1")
	f.Add(probe(message{mac{2}, holding}, address))
	f.Add(announcement(mac{2}, address))
	f.Fuzz(func(t *testing.T, packet []byte) {
		m, ok := parse(packet, address)
		if !ok || m.state == answers {
			return
		}
		if again, ok := parse(probe(m, address), address); !ok || again != m {
			t.Errorf("%v is sent and read as %v", m, again)
		}
		if _, ok := parse(probe(m, address), address.Next()); ok {
			t.Errorf("%v also counts for another address", m)
		}
	})
}
