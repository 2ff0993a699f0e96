// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	pageSize = 1000
	// shortList is the length up to which a new list is not worth a watch and two writes.
	shortList      = 3 * clustersInBatch
	catchUpTimeout = 5 * time.Second
)

// Watch is the method of a client.
type Watch func(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error)

// reader reads one side. With a watch and a map it keeps long lists, and then reads only their changes (ADR 106).
type reader struct {
	client client.Client
	watch  Watch
	kept   map[scope]*listing
}

// scope has no namespace for all of them.
type scope struct {
	Kind
	namespace string
}

// listing has all objects of a scope at one revision, which is empty if they are outdated.
type listing struct {
	objects  map[key]*object
	revision string
}

func load(ctx context.Context, c client.Client, kinds []Kind, namespace string) (*graph, error) {
	return reader{client: c}.load(ctx, kinds, namespace, nil)
}

// load reads one namespace, or all if it is empty or its objects need others. Kinds that the server lacks have no objects.
// It may touch the objects in paused.
func (r reader) load(ctx context.Context, kinds []Kind, namespace string, paused []*object) (*graph, error) {
	var updates sync.WaitGroup
	for s, kept := range r.kept {
		if s.namespace == namespace {
			updates.Go(func() { kept.revision = r.catchUp(ctx, s, kept, ofKind(paused, s.GroupVersionKind)) })
		}
	}
	updates.Wait()
	var objects []*object
	served := map[schema.GroupKind]bool{}
	builtIn := []Kind{{GroupVersionKind: secretKind, Namespaced: true}, {GroupVersionKind: configMapKind, Namespaced: true}}
	for _, kind := range slices.Concat(kinds, builtIn) {
		switch found, err := r.list(ctx, scope{kind, namespace}); {
		case meta.IsNoMatchError(err) || apierrors.IsNotFound(err):
		case apierrors.IsForbidden(err) && kind.GroupKind() == extensionKind.GroupKind(): // they do not move, so roles for moves need not name them
		case err != nil:
			return nil, fmt.Errorf("list the objects of kind %s: %w", kind.Kind, err)
		default:
			objects, served[kind.GroupKind()] = slices.AppendSeq(objects, maps.Values(found.objects)), true
		}
	}
	g := newGraph(kinds, objects)
	g.served = served
	if namespace != "" && g.leaves(namespace) {
		return r.load(ctx, kinds, "", paused)
	}
	return g, nil
}

func (s scope) newList() *unstructured.UnstructuredList {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(s.GroupVersion().WithKind(s.Kind.Kind + "List"))
	return list
}

func (r reader) list(ctx context.Context, s scope) (*listing, error) {
	if kept := r.kept[s]; kept != nil && kept.revision != "" {
		return kept, nil
	}
	delete(r.kept, s)
	found, options := &listing{objects: map[key]*object{}}, &client.ListOptions{Limit: pageSize}
	if s.Namespaced {
		options.Namespace = s.namespace
	}
	for more := true; more; more = options.Continue != "" {
		page := s.newList()
		if err := r.client.List(ctx, page, options); err != nil {
			return nil, err
		}
		for _, o := range page.Items {
			o.SetGroupVersionKind(s.GroupVersionKind)
			found.objects[keyOf(&o)] = &o
		}
		options.Continue, found.revision = page.GetContinue(), page.GetResourceVersion()
	}
	if r.watch != nil && r.kept != nil && len(found.objects) > shortList && found.revision != "" {
		r.kept[s] = found
	}
	return found, nil
}

// catchUp makes a listing as current as a new list, and returns its revision. A watch does not say when it has sent all changes, but it
// sends them in order. So they are complete when a new write arrives. After any failure the result is empty, and a list follows.
func (r reader) catchUp(ctx context.Context, s scope, kept *listing, paused []*object) (revision string) {
	if len(paused) == 0 || kept.revision == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	events, err := r.watch(ctx, s.newList(), &client.ListOptions{Namespace: s.namespace, Raw: &metav1.ListOptions{ResourceVersion: kept.revision}})
	if err != nil {
		return ""
	}
	defer events.Stop()
	revision = touch(ctx, r.client, nameOf(paused[0]))
	if revision == "" {
		return ""
	}
	for event := range events.ResultChan() {
		o, ok := event.Object.(*object)
		if !ok || event.Type == watch.Error {
			break
		}
		kept.objects[keyOf(o)] = o
		if event.Type == watch.Deleted {
			delete(kept.objects, keyOf(o))
		}
		if o.GetResourceVersion() == revision {
			return revision
		}
	}
	return ""
}

// touch gives an object a new resource version, and returns it; empty after a failure. It adds and removes a manager of a field that no
// object has. If an interruption leaves that entry, it has no effect, and no copy gets it.
func touch(ctx context.Context, c client.Client, o *object) string {
	const fields = `{"f:slipwayMove":{}}`
	patch := func(format string, values ...any) error {
		return c.Patch(ctx, o, client.RawPatch(types.JSONPatchType, fmt.Appendf(nil, format, values...)), asMover)
	}
	const entry = `{"manager":%q,"operation":"Apply","apiVersion":%q,"fieldsType":"FieldsV1","fieldsV1":%s}`
	if patch(`[{"op":"add","path":"/metadata/managedFields/-","value":`+entry+`}]`, FieldManager, o.GetAPIVersion(), fields) != nil {
		return ""
	}
	added := o.GetResourceVersion()
	path := fmt.Sprint("/metadata/managedFields/", slices.IndexFunc(o.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == FieldManager && entry.Operation == metav1.ManagedFieldsOperationApply
	}))
	if patch(`[{"op":"test","path":"%s/fieldsV1","value":%s},{"op":"remove","path":%[1]q}]`, path, fields) != nil || o.GetResourceVersion() == added {
		return ""
	}
	return o.GetResourceVersion()
}
