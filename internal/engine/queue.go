// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"container/heap"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// fairQueue shares the workers of a controller among namespaces. Within a namespace it is controller-runtime's priority
// queue: a key has the highest of its priorities and the shortest of its delays, and one worker at a time.
//
// A reconcile cannot be interrupted, so an order alone would make a namespace wait for the slow objects of another. The
// controller therefore has twice as many workers as its concurrency. Any namespace can use the first half; the others
// serve namespaces that have less than their share.
type fairQueue struct {
	concurrency int
	limiter     workqueue.TypedRateLimiter[reconcile.Request]
	metrics     queueMetrics

	mu       sync.Mutex
	changed  *sync.Cond
	shutDown chan struct{}
	// pending are the keys that wait for their time or a worker; running has the start of each reconcile.
	pending map[reconcile.Request]*queued
	running map[reconcile.Request]time.Time
	// namespaces have keys that are ready or running. turns are the ones with ready keys.
	namespaces map[string]*namespaceQueue
	turns      ordered[*namespaceQueue]
	sequence   int
}

type queued struct {
	heapIndex
	key                reconcile.Request
	priority, sequence int
	// due is the time from which the key is ready; timer is nil from that time.
	due   time.Time
	timer *time.Timer
}

func (a *queued) Before(b *queued) bool {
	return cmp.Or(b.priority-a.priority, a.sequence-b.sequence) < 0
}

type namespaceQueue struct {
	heapIndex
	// ready lacks keys that are running.
	ready   ordered[*queued]
	running int
}

func (a *namespaceQueue) Before(b *namespaceQueue) bool {
	if a.running != b.running {
		return a.running < b.running
	}
	return a.ready[0].Before(b.ready[0])
}

var _ priorityqueue.PriorityQueue[reconcile.Request] = &fairQueue{}

func workersFor(concurrency int) int { return 2 * concurrency }

func newFairQueue(name string, concurrency int, limiter workqueue.TypedRateLimiter[reconcile.Request]) *fairQueue {
	q := &fairQueue{
		concurrency: concurrency, limiter: limiter, metrics: newQueueMetrics(name), shutDown: make(chan struct{}),
		pending: map[reconcile.Request]*queued{}, running: map[reconcile.Request]time.Time{}, namespaces: map[string]*namespaceQueue{},
	}
	q.changed = sync.NewCond(&q.mu)
	go q.reportRunning()
	return q
}

func (q *fairQueue) AddWithOpts(options priorityqueue.AddOpts, keys ...reconcile.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, key := range keys {
		delay := options.After
		if options.RateLimited {
			limited := q.limiter.When(key)
			delay = min(cmp.Or(delay, limited), limited)
		}
		if !q.ShuttingDown() {
			q.add(key, ptr.Deref(options.Priority, priorityDefault), delay)
		}
	}
}

func (q *fairQueue) add(key reconcile.Request, priority int, delay time.Duration) {
	if delay > 0 {
		q.metrics.retries.Inc()
	}
	item, due := q.pending[key], time.Now().Add(delay)
	switch {
	case item == nil:
		item = &queued{key: key, priority: priority}
		q.pending[key] = item
	case item.timer == nil:
		if priority > item.priority {
			q.metrics.depth.Dec(item.priority)
			item.priority = priority
			q.makeReady(item)
		}
		return
	default:
		item.priority = max(item.priority, priority)
		if delay > 0 && item.due.Before(due) {
			return
		}
		item.timer.Stop()
	}
	item.due, item.timer = due, nil
	if delay <= 0 {
		q.metrics.adds.Inc()
		q.makeReady(item)
		return
	}
	item.timer = time.AfterFunc(delay, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if item.timer != nil && item.due.Equal(due) { // Stop can come too late
			item.timer = nil
			q.metrics.adds.Inc()
			q.makeReady(item)
		}
	})
}

// makeReady puts a key behind the others of its priority.
func (q *fairQueue) makeReady(item *queued) {
	q.sequence++
	item.sequence = q.sequence
	q.metrics.depth.Inc(item.priority)
	if _, isRunning := q.running[item.key]; isRunning {
		return
	}
	namespace := q.namespaces[item.key.Namespace]
	if namespace == nil {
		namespace = &namespaceQueue{}
		q.namespaces[item.key.Namespace] = namespace
	}
	namespace.ready.place(item)
	q.turns.place(namespace)
	q.signal()
}

// signal wakes a worker if there is a key for it.
func (q *fairQueue) signal() {
	if q.hasTurn() {
		q.changed.Signal()
	}
}

// hasTurn reports whether the next namespace may have another worker. The last quarter of the workers is for namespaces
// that have none.
func (q *fairQueue) hasTurn() bool {
	if len(q.turns) == 0 {
		return false
	}
	has, busy := q.turns[0].running, len(q.running)
	return busy < q.concurrency || has == 0 || has < q.concurrency/len(q.namespaces) && busy < q.concurrency*3/2
}

func (q *fairQueue) GetWithPriority() (key reconcile.Request, priority int, shutDown bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for !q.hasTurn() && !q.ShuttingDown() {
		q.changed.Wait()
	}
	if q.ShuttingDown() {
		return key, 0, true
	}
	namespace := heap.Pop(&q.turns).(*namespaceQueue)
	item := heap.Pop(&namespace.ready).(*queued)
	namespace.running++
	if len(namespace.ready) > 0 {
		q.turns.place(namespace)
	}
	delete(q.pending, item.key)
	q.running[item.key] = time.Now()
	q.metrics.depth.Dec(item.priority)
	q.metrics.waited.Observe(time.Since(item.due).Seconds())
	q.signal()
	return item.key, item.priority, false
}

func (q *fairQueue) Done(key reconcile.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.metrics.worked.Observe(time.Since(q.running[key]).Seconds())
	delete(q.running, key)
	namespace := q.namespaces[key.Namespace]
	namespace.running--
	if again := q.pending[key]; again != nil && again.timer == nil {
		namespace.ready.place(again)
	}
	if len(namespace.ready) > 0 {
		q.turns.place(namespace)
	} else if namespace.running == 0 {
		delete(q.namespaces, key.Namespace)
	}
	q.signal()
}

func (q *fairQueue) ShutDown() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.ShuttingDown() {
		close(q.shutDown)
		q.changed.Broadcast()
	}
}

func (q *fairQueue) ShuttingDown() bool {
	select {
	case <-q.shutDown:
		return true
	default:
		return false
	}
}

// Len returns the number of keys that wait for a worker.
func (q *fairQueue) Len() (ready int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, namespace := range q.turns {
		ready += len(namespace.ready)
	}
	return ready
}

func (q *fairQueue) Get() (reconcile.Request, bool) {
	key, _, shutDown := q.GetWithPriority()
	return key, shutDown
}

func (q *fairQueue) AddAfter(key reconcile.Request, delay time.Duration) {
	q.AddWithOpts(priorityqueue.AddOpts{After: delay}, key)
}

func (q *fairQueue) AddRateLimited(key reconcile.Request) {
	q.AddWithOpts(priorityqueue.AddOpts{RateLimited: true}, key)
}

func (q *fairQueue) Add(key reconcile.Request)             { q.AddAfter(key, 0) }
func (q *fairQueue) Forget(key reconcile.Request)          { q.limiter.Forget(key) }
func (q *fairQueue) NumRequeues(key reconcile.Request) int { return q.limiter.NumRequeues(key) }
func (q *fairQueue) ShutDownWithDrain()                    { q.ShutDown() }
