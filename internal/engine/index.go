// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Index makes the cache find objects by values that a function derives from them.
type Index struct {
	// Name identifies the index in the cache. An API server does not know it as a field.
	Name string
	// Covers reports whether the objects of a kind are indexed.
	Covers func(schema.GroupKind) bool
	Values client.IndexerFunc
}

// Is narrows a list to the objects that have a value in the index. It is a hint: where the index is
// missing the list has all objects, so callers must still check each of them. An empty value does not
// narrow the list.
func (i *Index) Is(value string) client.ListOption { return indexHint{i, value} }

type indexHint struct {
	index *Index
	value string
}

// ApplyToList does nothing: a hint has no effect on readers that do not know it.
func (indexHint) ApplyToList(*client.ListOptions) {}

// Selects reports whether the index contains an object under the value. A reader without indexes can
// use it to return the same objects as the cache of a running controller.
func (h indexHint) Selects(object client.Object) bool {
	return slices.Contains(h.index.Values(object), h.value)
}

// resolveHints replaces the first hint by the field selector of its index, and removes the others: a
// cache would have to check each object for them.
func (e *Engine) resolveHints(kind schema.GroupVersionKind, options []client.ListOption) []client.ListOption {
	resolved, found := make([]client.ListOption, 0, len(options)), false
	for _, option := range options {
		hint, ok := option.(indexHint)
		switch {
		case !ok:
			resolved = append(resolved, option)
		case hint.value == "" || found || !hint.index.Covers(kind.GroupKind()):
		case e.withoutManager:
			resolved, found = append(resolved, hint), true
		case e.indexed[indexedKind{hint.index.Name, kind.GroupKind()}]:
			resolved, found = append(resolved, client.MatchingFields{hint.index.Name: hint.value}), true
		}
	}
	return resolved
}

type indexedKind struct {
	index string
	kind  schema.GroupKind
}

// index adds the indexes of a kind to its cache. Add calls it, from one goroutine.
func (e *Engine) index(object client.Object) error {
	if _, partial := object.(*metav1.PartialObjectMetadata); partial {
		return nil
	}
	for _, index := range e.options.Indexes {
		key := indexedKind{index.Name, e.kindOf(object).GroupKind()}
		if e.indexed[key] || !index.Covers(key.kind) {
			continue
		}
		if err := e.manager.GetFieldIndexer().IndexField(context.Background(), object, index.Name, index.Values); err != nil {
			return fmt.Errorf("index %s by %s: %w", key.kind.Kind, index.Name, err)
		}
		e.indexed[key] = true
	}
	return nil
}

type providerIndex struct {
	index string
	kind  schema.GroupVersionKind
}

// resolveProviderHint is resolveHints for unstructured lists. The kinds of providers are unknown at the start, so their
// caches get an index when a list first uses it. If that fails, the hint has no effect.
func (e *Engine) resolveProviderHint(kind schema.GroupVersionKind, options []client.ListOption) []client.ListOption {
	for _, option := range options {
		hint, ok := option.(indexHint)
		if !ok || hint.value == "" || !hint.index.Covers(kind.GroupKind()) {
			continue
		}
		add, _ := e.providerIndexes.LoadOrStore(providerIndex{hint.index.Name, kind}, sync.OnceValue(func() error {
			return e.manager.GetFieldIndexer().IndexField(context.Background(), unstructuredOf(kind), hint.index.Name, hint.index.Values)
		}))
		if add.(func() error)() == nil {
			return append(slices.Clone(options), client.MatchingFields{hint.index.Name: hint.value})
		}
	}
	return options
}
