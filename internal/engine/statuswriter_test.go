// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func statusWith(phase, time string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{"status": map[string]any{"phase": phase, "lastUpdated": time}}}
}

func TestStatusWriterDebounces(t *testing.T) {
	begin := time.Unix(1_800_000_000, 0)
	for _, test := range []struct {
		name    string
		urgency urgency
		// interval is the time between two changes of the status.
		interval time.Duration
		want     time.Duration
	}{
		{"immediately", immediately, time.Millisecond, 0},
		{"soon, unchanged", soon, time.Hour, debounceMin},
		{"soon, always changing", soon, 10 * time.Millisecond, maxDelayFactor * debounceMin},
		{"debounced", debounced, time.Hour, progressFactor * debounceMin},
	} {
		t.Run(test.name, func(t *testing.T) {
			env, pacer, now := statusWriter{}, &writePacer{debounceMin: debounceMin}, begin
			for !env.isDue(statusWith(now.Truncate(test.interval).String(), now.String()), test.urgency, pacer, now) {
				if env.pending == nil {
					t.Fatal("the status is neither due nor pending")
				}
				now = now.Add(time.Millisecond)
			}
			if got := now.Sub(begin); got != test.want || env.pending != nil {
				t.Errorf("the status is due after %s, pending %t; want %s", got, env.pending != nil, test.want)
			}
		})
	}
}

func TestStatusWriterWaitsForSlot(t *testing.T) {
	env, pacer, now := statusWriter{}, &writePacer{debounceMin: debounceMin}, time.Unix(1_800_000_000, 0)
	slot := now.Add(20 * time.Second)
	pacer.next.Store(slot.UnixNano())
	if env.isDue(statusWith("a", ""), inSlot, pacer, now) || !env.pending.due.Equal(slot) {
		t.Errorf("the status is due at %s, want the slot at %s", env.pending.due, slot)
	}
	if env.isDue(statusWith("a", ""), soon, pacer, now); env.pending.due.After(now.Add(debounceMin)) {
		t.Errorf("an urgent status still waits for its slot until %s", env.pending.due)
	}
}

func TestStatusWriterBacksOffFromOverwrites(t *testing.T) {
	env, pacer, now := statusWriter{}, &writePacer{}, time.Unix(1_800_000_000, 0)
	for _, want := range []time.Duration{0, overwriteBackoffMin, 2 * overwriteBackoffMin, 4 * overwriteBackoffMin} {
		begin := now
		for !env.isDue(statusWith("same", now.String()), immediately, pacer, now) {
			now = env.pending.due
		}
		if got := now.Sub(begin); got != want {
			t.Errorf("the same status is written after %s, want %s", got, want)
		}
		env.written(statusWith("same", now.String()), now)
	}
	if !env.isDue(statusWith("other", ""), immediately, pacer, now) {
		t.Error("another status must not wait")
	}
}
