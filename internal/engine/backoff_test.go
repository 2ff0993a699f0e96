// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"
	"testing"
	"time"
)

func TestBackoffOfRepeatedActions(t *testing.T) {
	var b backoff
	now := time.Unix(1_800_000_000, 0)
	var pauses []time.Duration
	for i := range 15 {
		pause, repeated := b.succeeded("same", "targets", now)
		if repeated != (i > 0) {
			t.Errorf("attempt %d: repeated is %t", i, repeated)
		}
		if i > 0 && b.remaining("same", "targets", now) != pause {
			t.Errorf("attempt %d: the same actions wait %s, want %s", i, b.remaining("same", "targets", now), pause)
		}
		pauses = append(pauses, pause)
		now = now.Add(pause)
	}
	if !slices.IsSorted(pauses) || pauses[0] != time.Millisecond || pauses[14] != 10*time.Second {
		t.Errorf("the pauses must grow from 1ms to 10s: %v", pauses)
	}
	if wait := b.remaining("other", "targets", now.Add(-time.Second)); wait != 0 {
		t.Errorf("other actions wait %s", wait)
	}
	b.idle()
	if _, repeated := b.succeeded("same", "targets", now); repeated {
		t.Error("actions after a plan without actions count as repeated")
	}
}

func TestBackoffOfFailures(t *testing.T) {
	var b backoff
	now := time.Unix(1_800_000_000, 0)
	for _, step := range []struct {
		targets, message string
		count            int
		isNew            bool
	}{
		{"a", "forbidden", 1, true}, {"a", "forbidden", 2, false}, {"b", "forbidden", 1, true}, {"a", "invalid", 3, true},
	} {
		if count, isNew := b.failed(step.targets, step.message, now); count != step.count || isNew != step.isNew {
			t.Errorf("failure %s of %s: count %d, new %t; want %d, %t", step.message, step.targets, count, isNew, step.count, step.isNew)
		}
	}
	if wait := b.remaining("any", "a", now); wait != 800*time.Millisecond {
		t.Errorf("after 3 failures the actions wait %s", wait)
	}
	b.succeeded("any", "a", now)
	if wait := b.remaining("other", "a", now); wait != 0 {
		t.Errorf("after a success the actions wait %s", wait)
	}
	now = now.Add(time.Hour)
	if b.dropOldFailures(now); len(b.failures) > 0 {
		t.Errorf("after an hour the failures %v are left", b.failures)
	}
}

// Controllers give up some operations after a number of failures, and an operation may time out after minutes.
func TestBackoffOfLongAttempts(t *testing.T) {
	var b backoff
	now := time.Unix(1_800_000_000, 0)
	for attempt := 1; attempt <= 3; attempt++ {
		now = now.Add(b.remaining("any", "a", now) + 5*time.Minute)
		if count, isNew := b.failed("a", "timeout", now); count != attempt || isNew != (attempt == 1) {
			t.Errorf("failure %d has count %d, new %t", attempt, count, isNew)
		}
	}
}

func TestBackoffOfConflicts(t *testing.T) {
	var b backoff
	first, second := b.conflicted(), b.conflicted()
	if first != 20*time.Millisecond || second != 40*time.Millisecond {
		t.Errorf("the pauses are %s and %s", first, second)
	}
	b.succeeded("", "", time.Time{})
	if again := b.conflicted(); again != first {
		t.Errorf("after a success the pause is %s, want %s", again, first)
	}
}
