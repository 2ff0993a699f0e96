// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"hash/maphash"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	// progressFactor multiplies the debounce time of objects in progress, up to progressDebounceMax.
	progressFactor      = 8
	progressDebounceMax = 3 * time.Second
	// maxDelayFactor limits the delay of an update that changes all the time, in debounce times.
	maxDelayFactor = 3
	// A status that another client has overwritten is not written again for overwriteBackoffMin. The
	// time doubles with each overwrite in a row, up to overwriteBackoffMax.
	overwriteBackoffMin = 500 * time.Millisecond
	overwriteBackoffMax = time.Minute
)

// statusWriter decides when to write the status of one object. It debounces details, because an object
// passes through many states while it is created, and writing all of them would cost more than all
// other work. It also backs off when another client keeps writing another status: two processes that
// both act as leader for a while see different things, and would overwrite each other in a tight loop.
type statusWriter struct {
	// cluster selects the slots.
	cluster Key
	// pending is the status of the last plan while it is not written; may be nil.
	pending *pendingUpdate
	// lastHash is the status written last, lastTime the time of that write, and overwrites the number
	// of times in a row that the same status was written.
	lastHash   uint64
	lastTime   time.Time
	overwrites int
	// failures is the number of failed writes in a row.
	failures int
}

// isDue reports whether to write a status now. If not, the status is pending.
func (w *statusWriter) isDue(status *unstructured.Unstructured, urgency urgency, pacer *writePacer, now time.Time) bool {
	hash := hashFields(status.Object["status"])
	if until := w.overwriteBackoff(hash); until.After(now) {
		w.pending = &pendingUpdate{hash: hash, object: status, since: now, due: until}
		return false
	}
	if urgency == immediately {
		w.pending = nil
		return true
	}
	debounce := pacer.debounce()
	if urgency >= debounced {
		debounce = pacer.progressDebounce()
	} else if w.pending != nil && w.pending.held {
		w.pending = nil // the time of the hold does not count as debounce time
	}
	if pacer.starts.hasPrecedence(w.cluster) { // its user must not wait for the delays that new clusters cause
		debounce = pacer.debounceMin
	}
	w.pending = w.pending.next(hash, now, debounce)
	w.pending.object = status
	if urgency == inSlot {
		w.pending.waitForSlot(pacer, w.cluster, now)
	}
	if w.pending.due.After(now) {
		return false
	}
	w.pending = nil
	return true
}

// hold makes a status pending until a time, without taking a slot.
func (w *statusWriter) hold(status *unstructured.Unstructured, now, until time.Time) {
	w.pending = &pendingUpdate{hash: hashFields(status.Object["status"]), object: status, since: now, due: until, held: true}
}

// overwriteBackoff returns the time before which a status must not be written again.
func (w *statusWriter) overwriteBackoff(hash uint64) time.Time {
	if w.lastTime.IsZero() || hash != w.lastHash {
		return time.Time{}
	}
	return w.lastTime.Add(min(overwriteBackoffMin<<min(w.overwrites, 16), overwriteBackoffMax))
}

// upToDate records that the object shows the status of its plan.
func (w *statusWriter) upToDate() { w.pending, w.failures = nil, 0 }

// written records a successful write.
func (w *statusWriter) written(status *unstructured.Unstructured, now time.Time) {
	hash := hashFields(status.Object["status"])
	if !w.lastTime.IsZero() && hash == w.lastHash {
		w.overwrites++
	} else {
		w.overwrites = 0
	}
	w.lastHash, w.lastTime, w.failures = hash, now, 0
}

// pendingUpdate is a planned update that the engine delays: a status, or conditions of other objects.
type pendingUpdate struct {
	// hash identifies the planned fields.
	hash uint64
	// object is the intent of a status.
	object *unstructured.Unstructured
	// since is the time of the first plan with this update, due the time of the write, and slot the
	// earliest time while the object is in progress.
	since, due, slot time.Time
	// held is true while the status waits for the next step of its cluster.
	held bool
}

// next returns the pending update after another plan. The debounce time starts again when the fields
// have changed. Calling it on nil starts a new update.
func (u *pendingUpdate) next(hash uint64, now time.Time, debounce time.Duration) *pendingUpdate {
	if u == nil {
		return &pendingUpdate{hash: hash, since: now, due: now.Add(debounce)}
	}
	due := u.due
	if hash != u.hash {
		due = now.Add(debounce)
	}
	// The debounce time may be shorter than that of the last plan.
	due = slices.MinFunc([]time.Time{due, now.Add(debounce), u.since.Add(maxDelayFactor * debounce)}, time.Time.Compare)
	return &pendingUpdate{hash: hash, since: u.since, slot: u.slot, due: due}
}

// waitForSlot delays an update until its slot.
func (u *pendingUpdate) waitForSlot(pacer *writePacer, cluster Key, now time.Time) {
	if u.slot.IsZero() {
		u.slot = pacer.takeSlot(cluster, now)
	}
	if u.due.Before(u.slot) {
		u.due = u.slot
	}
}

var hashSeed = maphash.MakeSeed()

// hashFields hashes planned fields without their timestamps, which differ in each plan until they are
// written.
func hashFields(value any) uint64 {
	switch value := value.(type) {
	case map[string]any:
		sum := uint64(0)
		for field, one := range value {
			if !isTimestamp(field) {
				sum += maphash.Comparable(hashSeed, [2]uint64{maphash.String(hashSeed, field), hashFields(one)})
			}
		}
		return sum
	case []any:
		sum := uint64(len(value))
		for _, one := range value {
			sum = maphash.Comparable(hashSeed, [2]uint64{sum, hashFields(one)})
		}
		return sum
	default:
		return maphash.Comparable(hashSeed, value)
	}
}

func isTimestamp(field string) bool { return field == "lastTransitionTime" || field == "lastUpdated" }
