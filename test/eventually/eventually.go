// SPDX-License-Identifier: Apache-2.0

// Package eventually lets tests wait for a state, however slow the machine is.
package eventually

import (
	"testing"
	"time"
)

// Limit ends a wait that hangs. It is far longer than any wait needs, because tests assert results and order, not speed.
const Limit = 5 * time.Minute

// NoProblem polls until the function returns an empty text, and fails with its last text after the Limit.
func NoProblem(t testing.TB, goal string, problem func() string) {
	t.Helper()
	began := time.Now()
	for attempt, last := began, problem(); last != ""; attempt, last = time.Now(), problem() {
		waited := time.Since(began)
		if waited > Limit {
			t.Fatalf("timeout after %s: %s: %s", Limit, goal, last)
		}
		// Short waits end promptly, and long ones leave the processors to the work that they wait for.
		time.Sleep(min(2*time.Millisecond+waited/8, max(250*time.Millisecond, 4*time.Since(attempt)), 2*time.Second))
	}
}

// NoError polls until the function returns nil.
func NoError(t testing.TB, goal string, try func() error) {
	t.Helper()
	NoProblem(t, goal, func() string {
		if err := try(); err != nil {
			return "got error " + err.Error()
		}
		return ""
	})
}

// True polls until the condition holds.
func True(t testing.TB, goal string, condition func() bool) {
	t.Helper()
	NoProblem(t, goal, func() string {
		if condition() {
			return ""
		}
		return "not reached"
	})
}
