// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// watchEvents are the events of each object, in order.
type watchEvents map[string][]any

func (s *testTarget) recordEvent(into watchEvents, what watch.EventType, kind string, object *unstructured.Unstructured) {
	if _, ok := s.latestUIDs[kind+" "+strings.TrimPrefix(object.GetName(), s.namespace+"-")]; !ok {
		return // no operation has returned it
	}
	result := s.comparable(kind, object)
	if what == watch.Deleted {
		unstructured.RemoveNestedField(result, "metadata", "resourceVersion")
	}
	key := kind + " " + fmt.Sprint(result["metadata"].(map[string]any)["name"])
	into[key] = append(into[key], map[string]any{"event": string(what), "object": result})
}

// sentinelName is the name of the last object that is created. Its event marks the end of a watch.
const sentinelName = "last"

// serverResults runs a sequence on a real API server. The error is for failures of the test itself.
func serverResults(ctx context.Context, c client.WithWatch, name string, operations []operation) ([]map[string]any, error) {
	if err := c.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}); err != nil {
		return nil, fmt.Errorf("create a namespace: %w", err)
	}
	s := newTestTarget(c, name)
	watching := map[string]watch.Interface{}
	for _, kind := range kindsOf(operations) {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(testKinds[kind].kind)
		// Version "0" does not wait for the watch cache to catch up. Nothing has been written yet.
		options := s.listOptions(kind)
		options.Raw = &metav1.ListOptions{ResourceVersion: "0"}
		one, err := c.Watch(ctx, list, options)
		if err != nil {
			return nil, fmt.Errorf("watch %s: %w", kind, err)
		}
		defer one.Stop()
		watching[kind] = one
	}
	var answers []map[string]any
	for _, one := range operations {
		answers = append(answers, s.result(ctx, one))
	}
	all := watchEvents{}
	for _, kind := range kindsOf(operations) {
		last, err := s.run(ctx, operation{verb: "create", kind: kind, name: sentinelName, complete: true, manager: "test"})
		if err != nil {
			return nil, fmt.Errorf("create the last %s: %w", kind, err)
		}
		finished := false
		for event := range watching[kind].ResultChan() {
			object, ok := event.Object.(*unstructured.Unstructured)
			if !ok {
				return nil, fmt.Errorf("watch %s: unexpected event %v", kind, event)
			}
			if finished = object.GetName() == last.GetName(); finished {
				break
			}
			s.recordEvent(all, event.Type, kind, object)
		}
		if !finished {
			return nil, fmt.Errorf("the watch of %s ended early", kind)
		}
	}
	return append(answers, map[string]any{"events": all}), nil
}

// storeResults runs a sequence on a store.
func storeResults(ctx context.Context, store *Store, name string, operations []operation) []map[string]any {
	s := newTestTarget(store, name)
	type change struct {
		what   watch.EventType
		object *unstructured.Unstructured
	}
	var changes []change
	store.OnChange = func(before, after *unstructured.Unstructured) {
		switch {
		case before == nil:
			changes = append(changes, change{watch.Added, after})
		case after == nil:
			changes = append(changes, change{watch.Deleted, before})
		default:
			changes = append(changes, change{watch.Modified, after})
		}
	}
	var answers []map[string]any
	for _, one := range operations {
		answers = append(answers, s.result(ctx, one))
	}
	all := watchEvents{}
	for _, one := range changes {
		s.recordEvent(all, one.what, one.object.GetKind(), one.object)
	}
	return append(answers, map[string]any{"events": all})
}

func kindsOf(operations []operation) []string {
	kinds := map[string]bool{}
	for _, one := range operations {
		kinds[one.kind] = true
	}
	return slices.Sorted(maps.Keys(kinds))
}
