// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"sync/atomic"
	"time"
)

const (
	// debounceMin and debounceMax limit the time for which a status must stay the same before the engine
	// writes it. In between, the time is that of debounceInWrites writes in a row, so that a busy API
	// server gets fewer requests.
	debounceMin      = 100 * time.Millisecond
	debounceMax      = time.Second
	debounceInWrites = 20
	// Objects in progress write their status in slots, each as long as slotInWrites writes. The more
	// objects are in progress, the fewer writes each of them gets: otherwise a large fleet would write
	// little else. An object waits at most slotDelayMax for its slot.
	slotInWrites = 4
	slotDelayMax = 30 * time.Second
)

// writePacer adapts the number of status writes to the speed of the API server.
type writePacer struct {
	// debounceMin is the constant, or shorter in tests.
	debounceMin time.Duration
	// average is the duration of recent writes, in nanoseconds.
	average atomic.Int64
	// next is the time of the next free slot, in nanoseconds since 1970.
	next atomic.Int64
	// nextOfStarts is that of new clusters. They have their own slots, so that a burst of them delays no report of a running cluster.
	nextOfStarts atomic.Int64
	steps        clusterSteps
	// starts may be nil.
	starts *StartQueue
}

// takeSlot returns the time of the next free slot and reserves it.
func (p *writePacer) takeSlot(cluster Key, now time.Time) time.Time {
	slots := &p.next
	if p.starts.isStarting(cluster) {
		slots = &p.nextOfStarts
	}
	for {
		next := slots.Load()
		slot := max(next, now.UnixNano())
		if slot > now.Add(slotDelayMax).UnixNano() {
			return now.Add(slotDelayMax)
		}
		if slots.CompareAndSwap(next, slot+slotInWrites*p.average.Load()) {
			return time.Unix(0, slot)
		}
	}
}

// recordDuration adds a write to the average.
func (p *writePacer) recordDuration(duration time.Duration) {
	// One write that waited for a server to return must not delay the next ones for long.
	duration = min(duration, 2*debounceMax/debounceInWrites)
	before := p.average.Load()
	// Concurrent calls may lose one duration, which does not matter in an average.
	p.average.Store(before + (int64(duration)-before)/16)
}

// progressDebounce is the debounce time of objects in progress.
func (p *writePacer) progressDebounce() time.Duration {
	return min(progressFactor*p.debounce(), progressDebounceMax)
}

// debounce returns the time for which a status must stay the same.
func (p *writePacer) debounce() time.Duration {
	return min(max(time.Duration(p.average.Load())*debounceInWrites, p.debounceMin), debounceMax)
}
