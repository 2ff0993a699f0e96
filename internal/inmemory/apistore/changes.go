// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Query identifies a read: of one object, of all objects of a kind, or of the objects of a kind with a
// certain field value.
type Query struct {
	Kind         schema.GroupKind
	Name         types.NamespacedName
	Field, Value string
}

// changeTracker counts changes for each query. The simulator repeats a reconcile only if something has
// changed that the controller read. Otherwise nearly all reconciles of a thousand Machines would repeat
// the same work.
type changeTracker struct {
	counts map[Query]uint64
	// fieldIndex holds the names of the objects by field and value. The first list that selects by a
	// field adds it.
	fieldIndex map[schema.GroupKind]map[string]map[string]map[types.NamespacedName]bool
}

// TrackChanges makes the store count changes from now on.
func (s *Store) TrackChanges() {
	s.tracker = &changeTracker{counts: map[Query]uint64{}, fieldIndex: map[schema.GroupKind]map[string]map[string]map[types.NamespacedName]bool{}}
}

// record counts a change of an object: before is nil for a created one, after for a deleted one.
func (j *changeTracker) record(kind schema.GroupKind, name types.NamespacedName, before, after *unstructured.Unstructured) {
	j.counts[Query{Kind: kind}]++
	j.counts[Query{Kind: kind, Name: name}]++
	for field, having := range j.fieldIndex[kind] {
		if before != nil {
			value := fieldValue(before, field)
			j.counts[Query{Kind: kind, Field: field, Value: value}]++
			delete(having[value], name)
		}
		if after != nil {
			value := fieldValue(after, field)
			j.counts[Query{Kind: kind, Field: field, Value: value}]++
			if having[value] == nil {
				having[value] = map[types.NamespacedName]bool{}
			}
			having[value][name] = true
		}
	}
}

// singleFieldSelector returns the field and value of a selector with a single requirement for equality.
func singleFieldSelector(selector fields.Selector) (field, value string, ok bool) {
	if selector == nil {
		return "", "", false
	}
	requirements := selector.Requirements()
	if len(requirements) != 1 || requirements[0].Operator == selection.NotEquals {
		return "", "", false
	}
	return requirements[0].Field, requirements[0].Value, true
}

// candidates returns the sorted objects that a field selector may match.
func (s *Store) candidates(kind schema.GroupKind, selector fields.Selector) []*unstructured.Unstructured {
	field, value, ok := singleFieldSelector(selector)
	if s.tracker == nil || !ok {
		return s.All(kind)
	}
	if s.tracker.fieldIndex[kind] == nil {
		s.tracker.fieldIndex[kind] = map[string]map[string]map[types.NamespacedName]bool{}
	}
	having, known := s.tracker.fieldIndex[kind][field]
	if !known {
		having = map[string]map[types.NamespacedName]bool{}
		s.tracker.fieldIndex[kind][field] = having
		for name, object := range s.objects[kind] {
			value := fieldValue(object, field)
			if having[value] == nil {
				having[value] = map[types.NamespacedName]bool{}
			}
			having[value][name] = true
		}
	}
	var found []*unstructured.Unstructured
	for name := range having[value] {
		found = append(found, s.objects[kind][name])
	}
	slices.SortFunc(found, func(a, b *unstructured.Unstructured) int {
		return compareNames(client.ObjectKeyFromObject(a), client.ObjectKeyFromObject(b))
	})
	return found
}

// Changes returns how often the result of a query has changed.
func (s *Store) Changes(query Query) uint64 { return s.tracker.counts[query] }

// CountChange counts a change that no object in the store shows, such as one of etcd's members.
func (s *Store) CountChange(query Query) { s.tracker.counts[query]++ }

// QueryOf returns the query that a List makes.
func (s *Store) QueryOf(list client.ObjectList, options []client.ListOption) (Query, error) {
	kind, err := s.itemKind(list)
	opts := client.ListOptions{}
	opts.ApplyOptions(options)
	field, value, _ := singleFieldSelector(opts.FieldSelector)
	return Query{Kind: kind.GroupKind(), Field: field, Value: value}, err
}
