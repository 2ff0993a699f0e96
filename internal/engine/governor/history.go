// SPDX-License-Identifier: Apache-2.0

package governor

import (
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// history is the memory of this process about one kind of objects in one cluster. A restart loses it. The
// surplus in the cluster still counts then, so that repeated restarts do not lift the limit.
type history struct {
	deviations window
	// pendingCreates and pendingDeletes are the names of recent writes, which the cache may not show yet. With
	// them a stale cache cannot hide a deviation.
	pendingCreates map[string]time.Time
	pendingDeletes map[string]time.Time
	// owners have had an object created for them, for kinds with one object for each owner.
	owners     map[types.UID]time.Time
	rejections map[types.UID]rejectionPeriod
	lastUsed   time.Time
}

// rejectionPeriod is the time during which the plans of an object were rejected without a break. Admitted
// plans of other objects do not end it.
type rejectionPeriod struct{ first, last time.Time }

func newHistory() *history {
	return &history{
		pendingCreates: map[string]time.Time{}, pendingDeletes: map[string]time.Time{},
		owners: map[types.UID]time.Time{}, rejections: map[types.UID]rejectionPeriod{},
	}
}

// pendingTimeout limits how long a write is pending. An object that is deleted soon after its creation may
// never be in the cache.
const pendingTimeout = time.Minute

func (h *history) dropExpired(now time.Time) {
	dropBefore(h.pendingCreates, now.Add(-pendingTimeout))
	dropBefore(h.pendingDeletes, now.Add(-pendingTimeout))
	dropBefore(h.owners, now.Add(-Window))
	maps.DeleteFunc(h.rejections, func(_ types.UID, period rejectionPeriod) bool { return now.Sub(period.last) > pendingTimeout })
}

func dropBefore[K comparable](times map[K]time.Time, limit time.Time) {
	maps.DeleteFunc(times, func(_ K, at time.Time) bool { return at.Before(limit) })
}

// countExisting counts the objects that are not being deleted, including writes that the cache does not show.
func (h *history) countExisting(cached []existingObject) int {
	count := 0
	for _, object := range cached {
		delete(h.pendingCreates, object.name)
		if _, deleted := h.pendingDeletes[object.name]; !object.deleting && !deleted {
			count++
		}
	}
	for name := range h.pendingCreates {
		if _, deleted := h.pendingDeletes[name]; !deleted {
			count++
		}
	}
	return count
}

// window holds the deviations of the last Window.
type window struct{ entries []*windowEntry }

// windowEntry belongs to the windows of a cluster and of the fleet.
type windowEntry struct {
	at time.Time
	Deviations
}

func (w *window) add(entry *windowEntry) {
	if entry.Deviations != (Deviations{}) {
		w.entries = append(w.entries, entry)
	}
}

func (w *window) sum(now time.Time) (sum Deviations) {
	for len(w.entries) > 0 && now.Sub(w.entries[0].at) >= Window {
		w.entries = w.entries[1:]
	}
	for _, entry := range w.entries {
		sum.Surplus += entry.Surplus
		sum.Missing += entry.Missing
	}
	return sum
}
