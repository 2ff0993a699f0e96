// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"context"
	"errors"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
)

const (
	// pageSize is small, so that the first clusters show while the server reads the others.
	pageSize = 100
	// retryInterval follows a lost connection, and refusedInterval a missing right or kind.
	retryInterval   = time.Second
	refusedInterval = 15 * time.Second
	// watchSeconds is a day: without a watch cache, the successor of a watch usually has to list again (ADR 49).
	watchSeconds int64 = 24 * 60 * 60
)

// source is a kind in a namespace. An informer would show nothing until its list is complete, not report the end of a failure, and
// wait up to half a minute after an outage.
type source struct {
	kind      schema.GroupKind
	namespace string
}

type sourceState struct {
	started, tried bool
	// listed is true while the index has the objects, which may be outdated.
	listed bool
	err    error
}

func (f *Fleet) require(kind schema.GroupKind) {
	for _, namespace := range f.Namespaces {
		if key := (source{kind, namespace}); f.sources[key] == nil {
			f.sources[key] = &sourceState{}
		}
	}
}

// startableSources returns the Clusters first, and then one source after the other, which leaves the server time for changes.
func (f *Fleet) startableSources() (next []source) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	var waiting []source
	listing := false
	for key, state := range f.sources {
		switch {
		case state.started:
			listing = listing || !state.tried
		case key.kind == clusterKind:
			next = append(next, key)
		default:
			waiting = append(waiting, key)
		}
	}
	if len(next) == 0 && len(waiting) > 0 && !listing {
		next = slices.DeleteFunc(slices.Clone(waiting), func(key source) bool { return key.kind != waiting[0].kind })
	}
	for _, key := range next {
		f.sources[key].started = true
	}
	return next
}

func (f *Fleet) follow(ctx context.Context, s source) {
	for ctx.Err() == nil {
		err, pause := f.listAndWatch(ctx, s), retryInterval
		switch {
		case apierrors.IsResourceExpired(err), apierrors.IsGone(err):
		case apierrors.IsForbidden(err), isNotServed(err):
			pause = refusedInterval
			f.update(func() {
				// A server that starts refuses requests for a moment, so only the second refusal removes the objects.
				if before := f.sources[s].err; f.sources[s].tried && !apierrors.IsForbidden(before) && !isNotServed(before) {
					pause = 3 * retryInterval
				} else {
					f.prune(s, nil)
				}
				f.report(s, err)
			})
		default:
			f.update(func() { f.report(s, err) })
		}
		operations.Sleep(ctx, pause)
	}
}

func isNotServed(err error) bool { return meta.IsNoMatchError(err) || apierrors.IsNotFound(err) }

func (f *Fleet) listAndWatch(ctx context.Context, s source) error {
	mapping, err := f.Client.RESTMapper().RESTMapping(s.kind)
	if err != nil {
		return err
	}
	list, seen := &unstructured.UnstructuredList{}, sets.New[objectKey]()
	for more := true; more; more = list.GetContinue() != "" {
		options := &client.ListOptions{Namespace: s.namespace, Limit: pageSize, Continue: list.GetContinue()}
		list = &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(mapping.GroupVersionKind.GroupVersion().WithKind(s.kind.Kind + "List"))
		if err := f.Client.List(ctx, list, options); err != nil {
			return err
		}
		f.update(func() {
			for _, object := range list.Items {
				seen.Insert(keyOf(&object))
				f.store(keyOf(&object), reduced(&object))
			}
		})
	}
	f.update(func() { f.prune(s, seen) })
	list.Items = nil
	for ctx.Err() == nil {
		began := time.Now()
		if err := f.watch(ctx, s, list); err != nil {
			return err
		}
		if time.Since(began) < retryInterval {
			return errors.New("the server ends the watch")
		}
	}
	return ctx.Err()
}

// watch begins at the resource version of a list, and advances that.
func (f *Fleet) watch(ctx context.Context, s source, list *unstructured.UnstructuredList) error {
	from := &metav1.ListOptions{ResourceVersion: list.GetResourceVersion(), AllowWatchBookmarks: true, TimeoutSeconds: new(watchSeconds)}
	events, err := f.Client.Watch(ctx, list, &client.ListOptions{Namespace: s.namespace, Raw: from})
	if err != nil {
		return err
	}
	defer events.Stop()
	f.update(func() { f.report(s, nil) })
	for event := range events.ResultChan() {
		object, ok := event.Object.(*unstructured.Unstructured)
		switch {
		case event.Type == watch.Error || !ok:
			return apierrors.FromObject(event.Object)
		case event.Type == watch.Deleted:
			f.update(func() { f.store(keyOf(object), nil) })
		case event.Type != watch.Bookmark:
			f.update(func() { f.store(keyOf(object), reduced(object)) })
		}
		list.SetResourceVersion(object.GetResourceVersion())
	}
	return nil
}

// reduced removes the managed fields, which are more than half of most objects.
func reduced(object *unstructured.Unstructured) *unstructured.Unstructured {
	object.SetManagedFields(nil)
	return object
}

func (f *Fleet) prune(s source, keep sets.Set[objectKey]) {
	for key := range f.objects.byKind[s.kind] {
		if (s.namespace == "" || key.namespace == s.namespace) && !keep.Has(key) {
			f.store(key, nil)
		}
	}
}

func (f *Fleet) report(s source, err error) {
	own := f.sources[s]
	listed := err == nil || own.listed && !apierrors.IsForbidden(err) && !isNotServed(err)
	if s.kind == settingsKind && listed != own.listed {
		f.recheck(func(cluster Summary) bool { return s.namespace == "" || cluster.Namespace == s.namespace })
	}
	own.tried, own.listed, own.err = true, listed, err
	for _, state := range f.sources {
		if f.loaded || !state.tried {
			return
		}
	}
	f.loaded = true
	for key, described := range f.clusters {
		if described.summary.State == Ready {
			f.later.Insert(key)
		} else {
			f.urgent.Insert(key)
		}
	}
}
