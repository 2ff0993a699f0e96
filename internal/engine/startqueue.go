// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// startsPerProcessor is the limit for a slow API server. While writes take less than fastWrite, the limit is fastFactor times as high.
	startsPerProcessor = 4
	fastFactor         = 3
	fastWrite          = 80 * time.Millisecond
	// yieldFactor divides the limit while a running cluster changes. One place always stays, so that endless changes stop no start.
	yieldFactor   = 8
	startsRecheck = 100 * time.Millisecond
	// yieldFor is the longest time for which admitted clusters stand still during a burst. They then advance for at least as long.
	yieldFor     = 10 * time.Second
	yieldRecheck = time.Second
	// longestStart ends the turn of a cluster that hangs. A shorter one would admit ever more clusters to an overloaded API server.
	longestStart = 2 * time.Minute
	// startingFor is how long an admitted cluster needs no further turn, and its other work comes after that of running clusters.
	startingFor = 5 * time.Minute
)

// StartQueue limits the new clusters that get their keys and Machines at the same time. Hundreds at once would all finish last, and delay
// running clusters. A cluster counts only while it keeps the controllers busy; see ADR 105. The controllers of a process share one queue.
type StartQueue struct {
	limit, fastLimit int
	now              func() time.Time
	after            func(time.Duration, func())

	mu sync.Mutex
	// latency is the average duration of recent writes. lastWrite is the end of the latest one, and lastStart the time of the latest admission.
	latency              time.Duration
	lastWrite, lastStart time.Time
	// order has the keys of waiting. scheduled is true while a call of advance is due.
	order     []Key
	waiting   map[Key]*waitingCluster
	scheduled bool
	active    map[Key]*activeCluster
	// yieldUntil is the end of the time that is kept for the last change of a running cluster.
	yieldUntil time.Time
	// asking has the cluster of each object that waits, and working that of each plan or write in progress.
	asking, working map[reconcileID]Key
}

type waitingCluster struct {
	uid    types.UID
	askers []asker
}

type asker struct {
	id   reconcileID
	wake func()
}

// activeCluster has been admitted, or it runs and has begun to change its Machines.
type activeCluster struct {
	uid              types.UID
	since, busyUntil time.Time
	hasWaited, runs  bool
}

// NewStartQueue returns a queue with a clock. after calls a function later, and never before it returns.
func NewStartQueue(limit int, now func() time.Time, after func(time.Duration, func())) *StartQueue {
	return &StartQueue{
		limit: limit, fastLimit: limit, now: now, after: after,
		waiting: map[Key]*waitingCluster{}, active: map[Key]*activeCluster{}, asking: map[reconcileID]Key{}, working: map[reconcileID]Key{},
	}
}

// Ask reports whether a cluster may start, on behalf of a controller and its object. If not, it calls wake when the cluster's turn has come.
// wake must not call the queue.
func (q *StartQueue) Ask(cluster client.Object, controller string, object Key, wake func()) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	key, id := client.ObjectKeyFromObject(cluster), reconcileID{Controller: controller, Namespace: object.Namespace, Name: object.Name}
	if _, works := q.working[id]; works {
		q.working[id] = key
	}
	if q.asking[id] != key {
		q.withdraw(id)
	}
	if active := q.activeFor(key, startingFor); active != nil && active.uid == cluster.GetUID() && q.waiting[key] == nil {
		return true
	}
	if len(q.order) == 0 && q.hasRoom() {
		q.activate(key, activeCluster{uid: cluster.GetUID()})
		return true
	}
	if q.waiting[key] == nil {
		q.order, q.waiting[key] = append(q.order, key), &waitingCluster{}
		clustersWaiting.Set(float64(len(q.order)))
	}
	waiting := q.waiting[key]
	waiting.uid = cluster.GetUID()
	if _, asked := q.asking[id]; !asked {
		q.asking[id], waiting.askers = key, append(waiting.askers, asker{id, wake})
	}
	q.schedule()
	return false
}

// hasRoom decides on the next start.
func (q *StartQueue) hasRoom() bool {
	switch starting, changing := q.countBusy(); {
	case changing > 0:
		return starting < q.yieldLimit()
	case q.keepsUp():
		return starting < q.fastLimit
	default:
		return starting < q.limit
	}
}

func (q *StartQueue) yieldLimit() int { return max(q.limit/yieldFactor, 1) }

// keepsUp reports whether the API server is fast, and has been measured since the last start. A server that hangs completes no write.
func (q *StartQueue) keepsUp() bool {
	return q.latency < fastWrite && q.lastWrite.After(q.lastStart) && q.now().Sub(q.lastStart) >= startsRecheck
}

// noteWrite records the duration of a write to the management cluster.
func (q *StartQueue) noteWrite(duration time.Duration) {
	if q == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.latency += (min(duration, 10*fastWrite) - q.latency) / 16
	q.lastWrite = q.now()
}

// countBusy counts the new and the running clusters that keep the controllers busy.
func (q *StartQueue) countBusy() (starting, changing int) {
	now, works := q.now(), map[Key]bool{}
	for _, key := range q.working {
		works[key] = true
	}
	for key, active := range q.active {
		switch age := now.Sub(active.since); {
		case age >= startingFor:
			delete(q.active, key)
		case age >= longestStart, !works[key] && !active.busyUntil.After(now):
		case active.runs:
			changing++
		default:
			starting++
		}
	}
	return starting, changing
}

func (q *StartQueue) activate(cluster Key, active activeCluster) {
	active.since = q.now()
	active.busyUntil = active.since.Add(progressFactor * debounceMin)
	q.active[cluster] = &active
	if !active.runs {
		q.lastStart = active.since
	}
}

// activeFor returns nil unless a cluster has been active for less than some time.
func (q *StartQueue) activeFor(cluster Key, longest time.Duration) *activeCluster {
	if active := q.active[cluster]; active != nil && q.now().Sub(active.since) < longest {
		return active
	}
	return nil
}

func (q *StartQueue) schedule() {
	if !q.scheduled && len(q.order) > 0 {
		q.scheduled = true
		q.after(startsRecheck, q.advance)
	}
}

// advance starts waiting clusters while there is room. Namespaces take turns.
func (q *StartQueue) advance() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.order) > 0 && q.hasRoom() {
		first := q.order[0]
		q.activate(first, activeCluster{uid: q.waiting[first].uid, hasWaited: true})
		for _, each := range slices.Clone(q.waiting[first].askers) {
			q.withdraw(each.id)
			each.wake()
		}
		others := slices.DeleteFunc(slices.Clone(q.order), func(key Key) bool { return key.Namespace == first.Namespace })
		q.order = slices.Concat(others, slices.DeleteFunc(q.order, func(key Key) bool { return key.Namespace != first.Namespace }))
	}
	q.scheduled = false
	q.schedule()
}

// withdraw ends the wait of an object. Its cluster leaves the queue with the last one.
func (q *StartQueue) withdraw(id reconcileID) {
	cluster, asked := q.asking[id]
	if !asked {
		return
	}
	delete(q.asking, id)
	waiting := q.waiting[cluster]
	waiting.askers = slices.DeleteFunc(waiting.askers, func(each asker) bool { return each.id == id })
	if len(waiting.askers) == 0 {
		delete(q.waiting, cluster)
		q.order = slices.DeleteFunc(q.order, func(key Key) bool { return key == cluster })
		clustersWaiting.Set(float64(len(q.order)))
	}
}

// leave is for an object that needs no turn any more.
func (q *StartQueue) leave(id reconcileID) {
	if q == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.withdraw(id)
}

// beginWork counts a cluster as busy until the result is called.
func (q *StartQueue) beginWork(id reconcileID, cluster Key) (end func()) {
	if q == nil {
		return func() {}
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.working[id] = cluster
	return func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		delete(q.working, id)
	}
}

// hasStepUnderWay reports whether a plan or a write for a new cluster has not ended yet. In a burst, its keys alone can take seconds.
func (q *StartQueue) hasStepUnderWay(cluster Key) bool {
	if q == nil {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	active := q.activeFor(cluster, startingFor)
	return active != nil && !active.runs && q.worksFor(cluster)
}

func (q *StartQueue) worksFor(cluster Key) bool {
	for _, key := range q.working {
		if key == cluster {
			return true
		}
	}
	return false
}

// keepBusy counts a cluster as busy for some more time.
func (q *StartQueue) keepBusy(cluster Key, duration time.Duration) {
	if q == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if active := q.active[cluster]; active != nil {
		active.busyUntil = q.now().Add(duration)
	}
}

// noteChange makes new clusters yield to a running one.
func (q *StartQueue) noteChange(cluster client.Object) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.activate(client.ObjectKeyFromObject(cluster), activeCluster{uid: cluster.GetUID(), runs: true})
	if now := q.now(); q.hasBurst() && now.Sub(q.yieldUntil) >= yieldFor {
		q.yieldUntil = now.Add(yieldFor)
	}
}

// hasBurst reports whether enough clusters start to delay a running one.
func (q *StartQueue) hasBurst() bool {
	if len(q.order) > 0 {
		return true
	}
	starting, _ := q.countBusy()
	return starting > q.yieldLimit()
}

// yields reports whether the work for an admitted cluster must wait for a running one. The cluster keeps its turn meanwhile.
func (q *StartQueue) yields(cluster Key) bool {
	if q == nil {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	now, own := q.now(), q.activeFor(cluster, startingFor)
	if own == nil || own.runs || !now.Before(q.yieldUntil) {
		return false
	}
	for key, other := range q.active {
		if other.runs && (other.busyUntil.After(now) || q.worksFor(key)) {
			own.busyUntil = now.Add(2 * yieldRecheck)
			return true
		}
	}
	return false
}

// hasPrecedence reports whether a running cluster has changed during a burst, and the time that is kept for it has not ended.
func (q *StartQueue) hasPrecedence(cluster Key) bool {
	if q == nil {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	active := q.activeFor(cluster, yieldFor)
	return active != nil && active.runs && q.hasBurst()
}

// isStarting reports whether a cluster waits, or has been admitted and not changed since.
func (q *StartQueue) isStarting(cluster Key) bool {
	if q == nil {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	active := q.activeFor(cluster, startingFor)
	return q.waiting[cluster] != nil || active != nil && !active.runs
}

// hasJustWaited reports whether the wait of a cluster ended a moment ago.
func (q *StartQueue) hasJustWaited(cluster Key) bool {
	if q == nil {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	active := q.activeFor(cluster, newFor)
	return active != nil && active.hasWaited
}
