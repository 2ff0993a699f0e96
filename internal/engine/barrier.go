// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// pendingWrite is a write that the cache must show before the object is planned for again. Otherwise a
// plan from a stale cache would repeat the write.
type pendingWrite struct {
	kind            schema.GroupVersionKind
	key             client.ObjectKey
	uid             types.UID
	resourceVersion string // empty for a delete
	deleted         bool
	// mayCreate is true when the write may have created the object. Any other object that is missing
	// in the cache has been deleted since.
	mayCreate bool
	// finalized is true when the write removed the last finalizer of an object that is being deleted.
	// The server answers such a write with the previous resource version.
	finalized bool
	// alive is true when the answer showed an object that is not being deleted.
	alive  bool
	sentAt time.Time
	// askedAt is the age of the write at the last question to the API server.
	askedAt time.Duration
}

// barrierTimeout is the time after which the engine asks the API server about a write that the cache
// does not show: an object that was deleted soon after its creation may never be in the cache.
const barrierTimeout = 5 * time.Second

// visibleIn reports whether the cache shows the write.
func (w pendingWrite) visibleIn(ctx context.Context, cache client.Reader, cachedType client.Object) (bool, error) {
	object := cachedType.DeepCopyObject().(client.Object)
	err := cache.Get(ctx, w.key, object, client.UnsafeDisableDeepCopy)
	if apierrors.IsNotFound(err) {
		return w.deleted || !w.mayCreate, nil
	}
	if err != nil {
		return false, fmt.Errorf("read %s %s from the cache: %w", w.kind.Kind, w.key, err)
	}
	return w.visibleAs(object), nil
}

// visibleAs reports whether a state of the object includes the write.
func (w pendingWrite) visibleAs(object metav1.Object) bool {
	if w.uid != "" && object.GetUID() != w.uid {
		// A newer object with the same name includes the write. An older one cannot have a higher
		// resource version.
		return w.deleted || isAtLeast(object.GetResourceVersion(), w.resourceVersion)
	}
	if w.deleted {
		return object.GetDeletionTimestamp() != nil
	}
	return !w.finalized && isAtLeast(object.GetResourceVersion(), w.resourceVersion)
}

func isAtLeast(version, minimum string) bool {
	order, err := resourceversion.CompareResourceVersion(version, minimum)
	return err == nil && order >= 0
}

// notYetCached returns the writes that the cache does not show yet. Writes to kinds that the controller
// does not read from the cache do not count.
func (r *reconciler) notYetCached(ctx context.Context, writes []pendingWrite) ([]pendingWrite, error) {
	var pending []pendingWrite
	for _, write := range writes {
		cachedType, read := r.cachedType(write.kind)
		if !read {
			continue
		}
		visible, err := write.visibleIn(ctx, r.engine.cache, cachedType)
		if err != nil {
			return nil, err
		}
		// The questions get rarer, because a busy server is the usual reason for a late cache.
		if age := r.engine.now().Sub(write.sentAt); !visible && age > write.askedAt+min(max(write.askedAt, barrierTimeout), time.Minute) {
			visible, write.askedAt = r.isDeleted(ctx, write, cachedType), age
		}
		if !visible {
			pending = append(pending, write)
		}
	}
	return pending, nil
}

// isDeleted asks the API server whether the written object was deleted or replaced.
func (r *reconciler) isDeleted(ctx context.Context, write pendingWrite, cachedType client.Object) bool {
	object := cachedType.DeepCopyObject().(client.Object)
	err := r.engine.apiReader.Get(ctx, write.key, object)
	return apierrors.IsNotFound(err) || (err == nil && write.uid != "" && object.GetUID() != write.uid)
}
