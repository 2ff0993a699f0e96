// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"maps"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Priorities of keys in the queue. A key that is added several times has the highest of its priorities.
const (
	// priorityRequested is for changes of users: a new spec, or a deletion.
	priorityRequested = 10
	priorityDefault   = 0
	// priorityOffsetOfStarts is added for the objects of new clusters.
	priorityOffsetOfStarts = -20
	// priorityInitialList is for the objects that exist when the process starts. Those being deleted
	// have priorityRequested, because a user may have deleted them while no process was running.
	priorityInitialList = handler.LowPriority
)

type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// eventHandler maps the events of an input to keys.
func (r *reconciler) eventHandler(input Input) handler.EventHandler {
	enqueue := func(ctx context.Context, object client.Object, to queue, priority int) {
		if object == nil {
			return
		}
		priority = r.priorityOf(object, priority)
		reader := &reader{Reader: r.engine.cache, reconciler: r, now: r.engine.now()}
		for _, key := range input.keys(ctx, reader, object) {
			r.eventTimes.add(key, reader.now)
			addKey(to, key, priority)
		}
	}
	return handler.Funcs{
		CreateFunc: func(ctx context.Context, e event.CreateEvent, q queue) {
			priority := priorityDefault
			switch {
			case e.IsInInitialList && e.Object.GetDeletionTimestamp() != nil:
				priority = priorityRequested
			case e.IsInInitialList:
				priority = priorityInitialList
			}
			enqueue(ctx, e.Object, q, priority)
		},
		UpdateFunc: func(ctx context.Context, e event.UpdateEvent, q queue) {
			if e.ObjectOld == nil || e.ObjectNew == nil || input.unchanged(e.ObjectOld, e.ObjectNew) {
				return
			}
			priority := priorityDefault
			if e.ObjectOld.GetGeneration() != e.ObjectNew.GetGeneration() {
				priority = priorityRequested
			}
			if mayMapToOtherKeys(e.ObjectOld, e.ObjectNew) {
				enqueue(ctx, e.ObjectOld, q, priority)
			}
			enqueue(ctx, e.ObjectNew, q, priority)
		},
		DeleteFunc:  func(ctx context.Context, e event.DeleteEvent, q queue) { enqueue(ctx, e.Object, q, priorityDefault) },
		GenericFunc: func(ctx context.Context, e event.GenericEvent, q queue) { enqueue(ctx, e.Object, q, priorityDefault) },
	}
}

// mayMapToOtherKeys reports whether an object may have mapped to other keys before an update. The keys
// follow from its spec, labels, annotations and owners, and never from its status.
func mayMapToOtherKeys(before, after client.Object) bool {
	return before.GetUID() != after.GetUID() || before.GetGeneration() != after.GetGeneration() || before.GetGeneration() == 0 ||
		!maps.Equal(before.GetLabels(), after.GetLabels()) || !maps.Equal(before.GetAnnotations(), after.GetAnnotations()) ||
		!equality.Semantic.DeepEqual(before.GetOwnerReferences(), after.GetOwnerReferences())
}

func addKey(to queue, key Key, priority int) {
	request := reconcile.Request{NamespacedName: key}
	if ordered, ok := to.(priorityqueue.PriorityQueue[reconcile.Request]); ok {
		ordered.AddWithOpts(priorityqueue.AddOpts{Priority: &priority}, request)
		return
	}
	to.Add(request)
}
