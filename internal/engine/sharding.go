// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"
)

// Sharding distributes objects among several processes that run the same controllers.
type Sharding interface {
	// Begin starts the reconcile of an object, if this process owns the object. The reconcile and its
	// writes must use the returned context, which ends early when another process takes the object over.
	// The caller must call end afterwards.
	Begin(ctx context.Context, object client.Object) (reconcile context.Context, end func(), owned bool)
	// StillOwns reports whether this process owns the object of a reconcile. The engine asks before
	// each action.
	StillOwns(reconcile context.Context) bool
	// OnAcquired registers a function to call when this process acquires more objects.
	OnAcquired(func())
}

// errNotOwned rejects an action on an object that another process has taken over, or in a process that is stopping.
var errNotOwned = errors.New("this process no longer owns the object")

// reconcile reconciles a key if this process owns the object. For an object that does not exist it only
// clears the state.
func (r *reconciler) reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	key, sharding := request.NamespacedName, r.engine.options.Sharding
	if sharding == nil {
		result, err := r.reconcileRecorded(ctx, key)
		if r.noLongerOwned(ctx) {
			return reconcile.Result{}, nil // the end of the process has interrupted it
		}
		return result, err
	}
	object := r.engine.newObject(r.kind)
	if object == nil {
		return reconcile.Result{}, fmt.Errorf("%s %s: cannot determine the owner, because the scheme does not have the kind", r.kind.Kind, key)
	}
	if err := r.engine.cache.Get(ctx, key, object); err != nil {
		r.forget(key)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	ctx, end, owned := sharding.Begin(ctx, object)
	if !owned {
		r.forget(key)
		return reconcile.Result{}, nil
	}
	defer end()
	result, err := r.reconcileRecorded(ctx, key)
	if r.noLongerOwned(ctx) {
		// Errors are expected then, and the new owner does the rest.
		r.forget(key)
		return reconcile.Result{}, nil
	}
	return result, err
}

// noLongerOwned reports whether another process has taken over the object of a reconcile, or this one is stopping.
func (r *reconciler) noLongerOwned(ctx context.Context) bool {
	return errors.Is(ctx.Err(), context.Canceled) || r.engine.options.Sharding != nil && !r.engine.options.Sharding.StillOwns(ctx)
}

// acquiredObjects returns a source that enqueues all objects whenever this process acquires some of
// them.
func (r *reconciler) acquiredObjects() source.Source {
	return source.Func(func(ctx context.Context, to queue) error {
		r.engine.options.Sharding.OnAcquired(func() {
			if ctx.Err() != nil {
				return
			}
			if err := r.enqueueAll(ctx, to); err != nil && ctx.Err() == nil {
				r.log.Error(err, "cannot enqueue the objects that this process has acquired")
			}
		})
		return nil
	})
}

func (r *reconciler) enqueueAll(ctx context.Context, to queue) error {
	made, err := r.engine.manager.GetScheme().New(r.kind.GroupVersion().WithKind(r.kind.Kind + "List"))
	if err != nil {
		return fmt.Errorf("list %s: %w", r.kind.Kind, err)
	}
	list, ok := made.(client.ObjectList)
	if !ok {
		return fmt.Errorf("list %s: %T is not a list of objects", r.kind.Kind, made)
	}
	if err := r.engine.cache.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("list %s: %w", r.kind.Kind, err)
	}
	return meta.EachListItem(list, func(item runtime.Object) error {
		if object, ok := item.(client.Object); ok {
			addKey(to, client.ObjectKeyFromObject(object), priorityInitialList)
		}
		return nil
	})
}
