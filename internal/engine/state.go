// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// objectState is the memory of the engine about an object between reconciles. Losing it, as in a
// restart, costs some work but no correctness.
type objectState struct {
	// uid identifies the object. The state of another object with the same name does not count.
	uid types.UID
	// id and cluster are those of the last plan, in a process with a StartQueue.
	id      reconcileID
	cluster Key
	// pendingWrites are not yet in the cache.
	pendingWrites []pendingWrite
	// readOwner is the last owner that the API server has confirmed for the current plan.
	readOwner ownerProof
	// failure is part of the next snapshot.
	failure *plan.Failure
	// refused is true if that failure comes from the governor or the rule for losses, so that no repetition ends it.
	refused bool
	// heldUp is the outcome to publish. planned is true after the first plan.
	heldUp  heldUp
	planned bool
	backoff backoff
	status  statusWriter
	// conditions are planned for other objects and not yet written; may be nil.
	conditions *pendingUpdate
	// outcome and violations were logged last.
	outcome    plan.Outcome
	violations string
	// warning was reported last.
	warning plan.Warning
	// gauges hold the current values of the metrics.
	gauges []gaugeValues
	// movingSince is the time of the first plan that a move has paused; zero outside of a move.
	movingSince time.Time
}

// resetFor reports whether the object was replaced by another one, and then clears the state. It keeps
// the pending writes, because the cache must still catch up with them, and the metrics until the next plan.
func (s *objectState) resetFor(uid types.UID) (replaced bool) {
	replaced = s.uid != "" && s.uid != uid
	if replaced {
		*s = objectState{pendingWrites: s.pendingWrites, gauges: s.gauges}
	}
	s.uid = uid
	return replaced
}

// requeueForPending reconciles again when a pending update is due.
func (s *objectState) requeueForPending(result reconcile.Result, now time.Time) reconcile.Result {
	for _, update := range []*pendingUpdate{s.status.pending, s.conditions} {
		if update == nil {
			continue
		}
		if due := max(update.due.Sub(now), time.Millisecond); result.RequeueAfter == 0 || due < result.RequeueAfter {
			result.RequeueAfter = due
		}
	}
	return result
}

func (r *reconciler) state(key Key) *objectState {
	r.mu.Lock()
	defer r.mu.Unlock()
	state, ok := r.states[key]
	if !ok {
		state = &objectState{}
		r.states[key] = state
	}
	return state
}

func (r *reconciler) forget(key Key) {
	r.eventTimes.take(key)
	r.engine.pacer.starts.leave(r.idOf(key))
	r.mu.Lock()
	defer r.mu.Unlock()
	if state := r.states[key]; state != nil {
		state.setGauges(nil)
	}
	delete(r.states, key)
}

// eventTimes keeps the time of the first event of each key since its last plan. The metric of latency
// is measured from it.
type eventTimes struct {
	mu    sync.Mutex
	first map[Key]time.Time
}

func (t *eventTimes) add(key Key, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.first == nil {
		t.first = map[Key]time.Time{}
	}
	if _, ok := t.first[key]; !ok {
		t.first[key] = now
	}
}

// take returns the time of a key and removes it.
func (t *eventTimes) take(key Key) (first time.Time, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	first, ok = t.first[key]
	delete(t.first, key)
	return first, ok
}
