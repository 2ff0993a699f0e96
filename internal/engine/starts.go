// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

const (
	// startsPerProcessor keeps the processors busy, although each new cluster mostly waits for its requests.
	startsPerProcessor = 4
	startsRecheck      = 100 * time.Millisecond
)

// startQueue limits the new clusters that advance at the same time. Hundreds at once would all finish last, and delay the watches and
// probes of existing clusters. A cluster counts only while it keeps the controllers busy, and at most while it is new; see ADR 105.
type startQueue struct {
	limit int

	mu      sync.Mutex
	started map[Key]*clusterStart
	// order has the keys of waiting.
	order   []Key
	waiting map[Key]map[reconcileID]func()
}

type clusterStart struct {
	at, busyUntil time.Time
	planning      int
}

func newStartQueue(limit int) startQueue {
	return startQueue{limit: limit, started: map[Key]*clusterStart{}, waiting: map[Key]map[reconcileID]func(){}}
}

// admit reports whether a cluster may start. If not, it calls wake when the cluster's turn has come.
func (q *startQueue) admit(cluster Key, id reconcileID, wake func()) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.started[cluster] != nil || len(q.order) == 0 && q.tryStart(cluster) {
		return true
	}
	if len(q.order) == 0 {
		time.AfterFunc(startsRecheck, q.advance)
	}
	if q.waiting[cluster] == nil {
		q.order, q.waiting[cluster] = append(q.order, cluster), map[reconcileID]func(){}
	}
	q.waiting[cluster][id] = wake
	return false
}

func (q *startQueue) tryStart(cluster Key) bool {
	now, busy := time.Now(), 0
	for key, start := range q.started {
		if now.Sub(start.at) >= newFor {
			delete(q.started, key)
		} else if start.planning > 0 || start.busyUntil.After(now) {
			busy++
		}
	}
	if busy < q.limit {
		q.started[cluster] = &clusterStart{at: now, busyUntil: now.Add(progressFactor * debounceMin)}
	}
	return busy < q.limit
}

// advance starts waiting clusters until none is left. Namespaces take turns.
func (q *startQueue) advance() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.order) > 0 && q.tryStart(q.order[0]) {
		first, rest := q.order[0], q.order[1:]
		for _, wake := range q.waiting[first] {
			wake()
		}
		delete(q.waiting, first)
		others := slices.DeleteFunc(slices.Clone(rest), func(key Key) bool { return key.Namespace == first.Namespace })
		q.order = slices.Concat(others, slices.DeleteFunc(rest, func(key Key) bool { return key.Namespace != first.Namespace }))
	}
	if len(q.order) > 0 {
		time.AfterFunc(startsRecheck, q.advance)
	}
}

// plan counts a cluster as busy until the result is called, and then for its argument.
func (q *startQueue) plan(cluster Key) (done func(busyFor time.Duration)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	start := q.started[cluster]
	if start == nil {
		return func(time.Duration) {}
	}
	start.planning++
	return func(busyFor time.Duration) {
		q.mu.Lock()
		defer q.mu.Unlock()
		if start.planning--; busyFor > 0 {
			start.busyUntil = time.Now().Add(busyFor)
		}
	}
}

// isRecent reports whether a cluster started a moment ago.
func (q *startQueue) isRecent(cluster Key) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.started[cluster] != nil && time.Since(q.started[cluster].at) < newFor
}

// awaitsStart returns an object's cluster, and whether the object must wait for its start. A Cluster with the finalizer has started.
// Deletions and pauses never wait, because commands wait for them.
func (r *reconciler) awaitsStart(ctx context.Context, key Key) (clusterKey Key, waits bool) {
	if _, watched := r.engine.watched.Load(clusterv1.GroupVersion.WithKind("Cluster").GroupKind()); !watched || r.queue == nil || !r.watchedKinds[r.kind.GroupKind()] {
		return Key{}, false
	}
	object, cluster := r.engine.newObject(r.kind), &clusterv1.Cluster{}
	if r.engine.cache.Get(ctx, key, object, client.UnsafeDisableDeepCopy) != nil || r.engine.cache.Get(ctx, clusterKeyOf(object), cluster, client.UnsafeDisableDeepCopy) != nil {
		return Key{}, false
	}
	clusterKey = clusterKeyOf(object)
	paused, _ := lifecycle.Paused(cluster, object)
	exempt := paused || slices.Contains(cluster.Finalizers, clusterv1.ClusterFinalizer) || cluster.DeletionTimestamp != nil || object.GetDeletionTimestamp() != nil
	return clusterKey, !exempt && !r.engine.pacer.starts.admit(clusterKey, r.idOf(key), func() { addKey(r.queue, key, priorityDefault) })
}
