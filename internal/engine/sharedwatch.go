// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
)

// SharingWatches returns a constructor of caches with one watch for each of the selected kinds. A built-in provider reads its kinds
// by Go type, and the core controllers read them unstructured. The unstructured informer feeds the other, because a Go type loses fields.
func SharingWatches(selected func(schema.GroupVersionKind) bool) cache.NewCacheFunc {
	return func(config *rest.Config, options cache.Options) (made cache.Cache, err error) {
		if len(options.DefaultNamespaces) > 1 {
			return cache.New(config, options) // each namespace has its informers, and NewInformer cannot distinguish them
		}
		options.NewInformer = func(from toolscache.ListerWatcher, object runtime.Object, resync time.Duration,
			indexers toolscache.Indexers,
		) toolscache.SharedIndexInformer {
			_, untyped := object.(runtime.Unstructured)
			_, partial := object.(*metav1.PartialObjectMetadata)
			if kind, err := apiutil.GVKForObject(object, options.Scheme); err == nil && !untyped && !partial && selected(kind) {
				from = typedSource(options.Scheme, func(ctx context.Context) (cache.Informer, error) {
					return made.GetInformer(ctx, unstructuredOf(kind), cache.BlockUntilSynced(false))
				})
			}
			return toolscache.NewSharedIndexInformer(from, object, resync, indexers)
		}
		return cache.New(config, options)
	}
}

// typedSource lists and watches an unstructured informer. Each list subscribes to it, and the next watch continues that subscription.
func typedSource(scheme *runtime.Scheme, informer func(context.Context) (cache.Informer, error)) toolscache.ListerWatcher {
	var listed watch.Interface
	return listThenWatch{&toolscache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, _ metav1.ListOptions) (runtime.Object, error) {
			from, err := informer(ctx)
			if err != nil {
				return nil, err
			}
			s := &subscription{scheme: scheme, events: make(chan watch.Event), stopped: make(chan struct{})}
			if err := s.start(ctx, from); err != nil {
				return nil, err
			}
			list := &metav1.List{Items: s.initial}
			listed, s.initial = s, nil
			return list, nil
		},
		WatchFuncWithContext: func(context.Context, metav1.ListOptions) (events watch.Interface, _ error) {
			events, listed = listed, nil
			if events == nil {
				return nil, apierrors.NewResourceExpired("the subscription has ended")
			}
			return events, nil
		},
	}}
}

type listThenWatch struct{ *toolscache.ListWatch }

// IsWatchListSemanticsUnSupported makes client-go begin with a list.
func (listThenWatch) IsWatchListSemanticsUnSupported() bool { return true }

// subscription converts the events of an unstructured informer to Go types.
type subscription struct {
	scheme *runtime.Scheme
	// initial and initialErr are complete when the handler has synced.
	initial    []runtime.RawExtension
	initialErr error
	events     chan watch.Event
	stopped    chan struct{}
	stop       func()
}

func (s *subscription) start(ctx context.Context, from cache.Informer) error {
	registration, err := from.AddEventHandlerWithResyncPeriod(s, 0)
	if err != nil {
		return err
	}
	s.stop = sync.OnceFunc(func() {
		close(s.stopped)
		_ = from.RemoveEventHandler(registration) // it fails only for the registration of another informer
	})
	context.AfterFunc(ctx, s.stop)
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-registration.HasSyncedChecker().Done():
	}
	if s.initialErr != nil {
		s.initial = nil
		s.stop()
	}
	return s.initialErr
}

func (s *subscription) ResultChan() <-chan watch.Event { return s.events }
func (s *subscription) Stop()                          { s.stop() }
func (s *subscription) OnUpdate(_, object any)         { s.send(watch.Modified, object) }
func (s *subscription) OnDelete(object any)            { s.send(watch.Deleted, object) }

func (s *subscription) OnAdd(object any, initial bool) {
	if !initial {
		s.send(watch.Added, object)
	} else if typed, err := s.convert(object); err != nil {
		s.initialErr = err
	} else {
		s.initial = append(s.initial, runtime.RawExtension{Object: typed})
	}
}

// send ends the watch for an object that does not fit its Go type, as a watch of the API server does. It must not look deleted.
func (s *subscription) send(change watch.EventType, object any) {
	typed, err := s.convert(object)
	if err != nil {
		change, typed = watch.Error, &apierrors.NewBadRequest(err.Error()).ErrStatus
	}
	select {
	case s.events <- watch.Event{Type: change, Object: typed}:
	case <-s.stopped:
	}
}

func (s *subscription) convert(object any) (runtime.Object, error) {
	if tombstone, ok := object.(toolscache.DeletedFinalStateUnknown); ok {
		object = tombstone.Obj
	}
	content, ok := object.(*unstructured.Unstructured)
	if !ok {
		return nil, fmt.Errorf("decode an event of %T", object)
	}
	typed, err := s.scheme.New(content.GroupVersionKind())
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(content.Object, typed)
	}
	if err != nil {
		return nil, fmt.Errorf("decode %s %s/%s: %w", content.GetKind(), content.GetNamespace(), content.GetName(), err)
	}
	return typed, nil
}
