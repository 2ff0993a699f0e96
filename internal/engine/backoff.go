// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"maps"
	"time"
)

// backoff delays the actions of one object while they fail or have no effect. Without it the engine
// would carry out a plan that changes nothing in a tight loop. The zero value delays nothing.
type backoff struct {
	// last is the hash of the actions carried out last, repeats the number of repetitions in a row, and
	// notBefore the time of the next one.
	last      string
	repeats   int
	notBefore time.Time
	// failures are the failed actions by their targets, because the values in them may differ in each
	// plan, such as generated keys. There are several, because two failing plans can alternate.
	failures map[string]failedActions
	// conflicts is the number of failed preconditions in a row.
	conflicts int
}

// failedActions are the actions of a plan that failed at its last attempt.
type failedActions struct {
	count     int
	message   string
	notBefore time.Time
}

// failureRetention is how long failed actions are remembered after the time of their next attempt.
const failureRetention = time.Minute

// remaining returns how long actions must wait.
func (b *backoff) remaining(hash, targets string, now time.Time) time.Duration {
	until := b.failures[targets].notBefore
	if hash == b.last && b.notBefore.After(until) {
		until = b.notBefore
	}
	return max(until.Sub(now), 0)
}

// succeeded records actions that were carried out. It returns the pause before the next plan, which
// grows while the actions are the same as before.
func (b *backoff) succeeded(hash, targets string, now time.Time) (pause time.Duration, repeated bool) {
	b.conflicts = 0
	delete(b.failures, targets)
	if hash != b.last {
		b.last, b.repeats, b.notBefore = hash, 0, time.Time{}
		return time.Millisecond, false
	}
	b.repeats++
	pause = doubled(10*time.Millisecond, b.repeats, 10*time.Second)
	b.notBefore = now.Add(pause)
	return pause, true
}

// idle records a plan without actions.
func (b *backoff) idle() { b.last, b.repeats, b.notBefore, b.conflicts = "", 0, time.Time{}, 0 }

// failed records actions that failed. It returns the number of failures in a row, and whether the
// message is new.
func (b *backoff) failed(targets, message string, now time.Time) (count int, isNew bool) {
	before := b.failures[targets] // also if it is old, because the failed attempt may have taken minutes
	b.dropOldFailures(now)
	if b.failures == nil {
		b.failures = map[string]failedActions{}
	}
	count = before.count + 1
	b.failures[targets] = failedActions{count: count, message: message, notBefore: now.Add(failurePause(count))}
	return count, before.message != message
}

// dropOldFailures drops the failures whose actions were not tried again.
func (b *backoff) dropOldFailures(now time.Time) {
	maps.DeleteFunc(b.failures, func(_ string, old failedActions) bool { return now.Sub(old.notBefore) > failureRetention })
}

// conflicted records a failed precondition and returns the pause before the next plan. The pause
// grows, because the precondition may never hold.
func (b *backoff) conflicted() time.Duration {
	b.conflicts++
	return conflictPause(b.conflicts)
}

func failurePause(count int) time.Duration {
	return doubled(100*time.Millisecond, count, 20*time.Second)
}
func conflictPause(count int) time.Duration {
	return doubled(10*time.Millisecond, count, 5*time.Second)
}

// doubled returns a pause that doubles with each repetition.
func doubled(first time.Duration, count int, limit time.Duration) time.Duration {
	return min(first<<min(count, 12), limit)
}
