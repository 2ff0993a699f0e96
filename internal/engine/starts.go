// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

const (
	// startsPerProcessor keeps the processors busy, although each new cluster mostly waits for its requests.
	startsPerProcessor = 4
	startsRecheck      = 100 * time.Millisecond
)

var clusterGroupKind = clusterv1.GroupVersion.WithKind("Cluster").GroupKind()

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
		first := q.order[0]
		q.release(first)
		others := slices.DeleteFunc(slices.Clone(q.order), func(key Key) bool { return key.Namespace == first.Namespace })
		q.order = slices.Concat(others, slices.DeleteFunc(q.order, func(key Key) bool { return key.Namespace != first.Namespace }))
	}
	if len(q.order) > 0 {
		time.AfterFunc(startsRecheck, q.advance)
	}
}

// whileBusy counts a cluster as busy during some work, and then for the time that it returns.
func (q *startQueue) whileBusy(cluster Key, work func() time.Duration) {
	q.mu.Lock()
	start, busyFor := cmp.Or(q.started[cluster], &clusterStart{}), time.Duration(0)
	start.planning++
	q.mu.Unlock()
	defer func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if start.planning--; busyFor > 0 {
			start.busyUntil = time.Now().Add(busyFor)
		}
	}()
	busyFor = work()
}

// leave gives up the place of a cluster that is gone, or belongs to another process.
func (q *startQueue) leave(cluster Key) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.release(cluster)
}

func (q *startQueue) release(cluster Key) {
	for _, wake := range q.waiting[cluster] {
		wake()
	}
	delete(q.waiting, cluster)
	q.order = slices.DeleteFunc(q.order, func(key Key) bool { return key == cluster })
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
	if _, watched := r.engine.watched.Load(clusterGroupKind); !watched || r.queue == nil || !r.watchedKinds[r.kind.GroupKind()] {
		return Key{}, false
	}
	object, cluster := r.engine.newObject(r.kind), &clusterv1.Cluster{}
	if r.engine.cache.Get(ctx, key, object, client.UnsafeDisableDeepCopy) != nil {
		return Key{}, false
	}
	clusterKey = Key{Namespace: key.Namespace, Name: cmp.Or(machines.SpecClusterName(object), clusterKeyOf(object).Name)}
	if r.engine.cache.Get(ctx, clusterKey, cluster, client.UnsafeDisableDeepCopy) != nil {
		return Key{}, false
	}
	paused, _ := lifecycle.Paused(cluster, object)
	exempt := paused || slices.Contains(cluster.Finalizers, clusterv1.ClusterFinalizer) || cluster.DeletionTimestamp != nil || object.GetDeletionTimestamp() != nil
	return clusterKey, !exempt && !r.engine.pacer.starts.admit(clusterKey, r.idOf(key), func() { addKey(r.queue, key, priorityDefault) })
}
