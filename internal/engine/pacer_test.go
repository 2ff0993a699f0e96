// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"
	"time"
)

func TestPacerAdaptsToServer(t *testing.T) {
	p := writePacer{debounceMin: debounceMin}
	if quiet := p.debounce(); quiet != debounceMin {
		t.Errorf("the initial debounce time is %s", quiet)
	}
	for range 100 {
		p.recordDuration(20 * time.Millisecond)
	}
	if quiet := p.debounce(); quiet < 350*time.Millisecond || quiet > 400*time.Millisecond {
		t.Errorf("with writes of 20ms the debounce time is %s", quiet)
	}
	for range 100 {
		p.recordDuration(time.Minute)
	}
	if quiet := p.debounce(); quiet != debounceMax {
		t.Errorf("with writes of a minute the debounce time is %s", quiet)
	}
}

// The status writes of a large fleet must not overload the API server.
func TestPacerSlots(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	idle := writePacer{}
	for range 3 {
		if turn := idle.takeSlot(Key{}, now); !turn.Equal(now) {
			t.Errorf("with a fast server the next slot is in %s", turn.Sub(now))
		}
	}
	busy := writePacer{}
	busy.average.Store(int64(25 * time.Millisecond))
	for i := range 10 {
		if turn := busy.takeSlot(Key{}, now); !turn.Equal(now.Add(time.Duration(i) * 100 * time.Millisecond)) {
			t.Errorf("slot %d is in %s", i, turn.Sub(now))
		}
	}
	for range 1000 {
		busy.takeSlot(Key{}, now)
	}
	if turn := busy.takeSlot(Key{}, now); !turn.Equal(now.Add(slotDelayMax)) {
		t.Errorf("after a thousand slots the next one is in %s", turn.Sub(now))
	}
	later := now.Add(time.Minute)
	if turn := busy.takeSlot(Key{}, later); !turn.Equal(later) {
		t.Errorf("a minute later the next slot is in %s", turn.Sub(later))
	}
}

// One slow write must not delay the following ones for long.
func TestPacerIgnoresSingleSlowWrite(t *testing.T) {
	p := writePacer{debounceMin: debounceMin}
	p.recordDuration(time.Minute)
	if quiet := p.debounce(); quiet > 2*debounceMin {
		t.Errorf("after one write of a minute the debounce time is %s", quiet)
	}
}
