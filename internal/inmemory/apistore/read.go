// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/selection"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Get reads an object into a Go type, an unstructured object or its metadata.
func (s *Store) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	kind, err := s.GroupVersionKindFor(into)
	if err != nil {
		return err
	}
	existing := s.Find(kind.GroupKind(), key)
	if existing == nil {
		return apierrors.NewNotFound(groupResource(kind), key.Name)
	}
	return s.copyOrShare(existing, kind, into)
}

// copyInto copies a stored object into the caller's.
func copyInto(existing *unstructured.Unstructured, kind schema.GroupVersionKind, into runtime.Object) error {
	content := existing.Object
	switch into := into.(type) {
	case *unstructured.Unstructured:
		into.Object = existing.DeepCopy().Object
		into.SetGroupVersionKind(kind)
		return nil
	case *metav1.PartialObjectMetadata:
		*into = metav1.PartialObjectMetadata{}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(map[string]any{"metadata": content["metadata"]}, into); err != nil {
			return fmt.Errorf("read the metadata of %s %s: %w", kind.Kind, existing.GetName(), err)
		}
		into.SetGroupVersionKind(kind)
		return nil
	default:
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(content, into); err != nil {
			return fmt.Errorf("read %s %s: %w", kind.Kind, existing.GetName(), err)
		}
		return nil
	}
}

// List returns the selected objects, sorted. Field selectors may use any path.
func (s *Store) List(_ context.Context, into client.ObjectList, options ...client.ListOption) error {
	kind, err := s.itemKind(into)
	if err != nil {
		return err
	}
	opts := client.ListOptions{}
	opts.ApplyOptions(options)
	var found []*unstructured.Unstructured
	for _, object := range s.candidates(kind.GroupKind(), opts.FieldSelector) {
		if matchesOptions(object, opts) && s.matchesHints(object, options) {
			found = append(found, object)
		}
	}
	into.SetResourceVersion(strconv.FormatUint(s.resourceVersion, 10))
	if s.fillShared(into, found) {
		return nil
	}
	var items []runtime.Object
	for _, object := range found {
		item, err := s.newItem(into, kind)
		if err != nil {
			return err
		}
		if err := s.copyOrShare(object, kind, item); err != nil {
			return err
		}
		items = append(items, item)
	}
	if list, ok := into.(*unstructured.UnstructuredList); ok {
		list.Items = nil
	}
	if err := meta.SetList(into, items); err != nil {
		return fmt.Errorf("fill list of %s: %w", kind.Kind, err)
	}
	return nil
}

func (s *Store) itemKind(list client.ObjectList) (schema.GroupVersionKind, error) {
	kind, err := s.GroupVersionKindFor(list)
	kind.Kind = strings.TrimSuffix(kind.Kind, "List")
	return kind, err
}

// matchesHints evaluates the hints that select an index in a running controller; see engine.Index.
func (s *Store) matchesHints(object *unstructured.Unstructured, options []client.ListOption) bool {
	for _, option := range options {
		hint, ok := option.(interface {
			Selects(object client.Object) bool
		})
		if !ok {
			continue
		}
		if typed := s.Typed(object); typed != nil && !hint.Selects(typed) {
			return false
		}
	}
	return true
}

func (s *Store) newItem(list client.ObjectList, kind schema.GroupVersionKind) (runtime.Object, error) {
	switch list.(type) {
	case *unstructured.UnstructuredList:
		return &unstructured.Unstructured{}, nil
	case *metav1.PartialObjectMetadataList:
		return &metav1.PartialObjectMetadata{}, nil
	default:
		return s.scheme.New(kind)
	}
}

func matchesOptions(object *unstructured.Unstructured, opts client.ListOptions) bool {
	if opts.Namespace != "" && object.GetNamespace() != opts.Namespace {
		return false
	}
	if opts.LabelSelector != nil && !opts.LabelSelector.Matches(labels.Set(object.GetLabels())) {
		return false
	}
	return opts.FieldSelector == nil || matchesFields(object, opts.FieldSelector.Requirements())
}

func matchesFields(object *unstructured.Unstructured, requirements fields.Requirements) bool {
	for _, requirement := range requirements {
		if same := fieldValue(object, requirement.Field) == requirement.Value; same == (requirement.Operator == selection.NotEquals) {
			return false
		}
	}
	return true
}

// fieldValue returns the value of a field as text; empty if it is not set.
func fieldValue(object *unstructured.Unstructured, path string) string {
	value, _, err := unstructured.NestedFieldNoCopy(object.Object, strings.Split(path, ".")...)
	if err != nil || value == nil {
		return ""
	}
	return fmt.Sprint(value)
}

// TypedObjects returns all objects of a kind in their Go type, for reading only. It skips objects that
// do not match the type.
func TypedObjects[T any](store *Store, kind schema.GroupVersionKind) []*T {
	var all []*T
	for _, object := range store.All(kind.GroupKind()) {
		if one, ok := any(store.Typed(object)).(*T); ok {
			all = append(all, one)
		}
	}
	return all
}
