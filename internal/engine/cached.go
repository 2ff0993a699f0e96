// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// noteWatch records the first watch of a kind that has whole objects.
func (e *Engine) noteWatch(object client.Object) {
	if _, partial := object.(*metav1.PartialObjectMetadata); !partial {
		e.watched.LoadOrStore(e.kindOf(object).GroupKind(), object)
	}
}

// Cached returns the objects of a kind that a controller watches, and none of other kinds: it starts no watch, and waits for none. The
// caller must not modify them.
func (e *Engine) Cached(ctx context.Context, kind schema.GroupKind) (objects []client.Object, _ error) {
	noted, found := e.watched.Load(kind)
	if !found {
		return nil, nil
	}
	informer, err := e.manager.GetCache().GetInformer(ctx, noted.(client.Object), cache.BlockUntilSynced(false))
	if err != nil || !informer.HasSynced() {
		return nil, nil // the controllers report a kind that they cannot watch
	}
	listKind := e.kindOf(noted.(client.Object)).GroupVersion().WithKind(kind.Kind + "List")
	var list runtime.Object = &unstructured.UnstructuredList{}
	if _, untyped := noted.(runtime.Unstructured); untyped {
		list.GetObjectKind().SetGroupVersionKind(listKind)
	} else if list, err = e.manager.GetScheme().New(listKind); err != nil {
		return nil, err
	}
	if err := e.cache.List(ctx, list.(client.ObjectList), client.UnsafeDisableDeepCopy); err != nil {
		return nil, err
	}
	err = meta.EachListItem(list, func(item runtime.Object) error {
		objects = append(objects, item.(client.Object))
		return nil
	})
	return objects, err
}
