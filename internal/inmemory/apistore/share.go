// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"fmt"
	"maps"
	"reflect"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Fork returns an independent store with the same objects. It is cheap, as stored objects are never
// changed in place. Several goroutines may fork a store that no longer changes, and each use its fork.
func (s *Store) Fork(now func() time.Time) *Store {
	fork := *s
	fork.now, fork.OnChange, fork.sharedTyped, fork.sharedMetadata, fork.lastConversions, fork.tracker = now, nil, nil, nil, nil, nil
	fork.creations, fork.generatedUIDs = maps.Clone(s.creations), maps.Clone(s.generatedUIDs)
	fork.unsavedStatus = maps.Clone(s.unsavedStatus)
	fork.sorted, fork.returned = map[schema.GroupKind][]*unstructured.Unstructured{}, map[schema.GroupKind]bool{}
	fork.objects = make(map[schema.GroupKind]map[types.NamespacedName]*unstructured.Unstructured, len(s.objects))
	for kind, objects := range s.objects {
		fork.objects[kind] = maps.Clone(objects)
	}
	return &fork
}

// CopyObjects replaces the objects by copies, so that a reader that changes a shared object by mistake reaches no other fork.
func (s *Store) CopyObjects() {
	clear(s.sorted)
	for _, objects := range s.objects {
		for key, object := range objects {
			objects[key] = CopyForChange(object)
		}
	}
}

// NewWithSameSchemas returns an empty store.
func (s *Store) NewWithSameSchemas(name string) *Store {
	return &Store{
		scheme: s.scheme, now: s.now, schemas: s.schemas, name: name, sharedTyped: s.sharedTyped, sharedMetadata: s.sharedMetadata,
		lastConversions: s.lastConversions,
		objects:         map[schema.GroupKind]map[types.NamespacedName]*unstructured.Unstructured{},
		creations:       map[string]int{}, generatedUIDs: map[types.UID]bool{}, sorted: map[schema.GroupKind][]*unstructured.Unstructured{},
		returned: map[schema.GroupKind]bool{}, unsavedStatus: map[*unstructured.Unstructured]bool{},
	}
}

// ShareObjects lets readers share the stored maps and slices instead of copying them, which is several
// times faster. Readers may change the first level only; FindMutated finds violations. Stores from
// NewWithSameSchemas share with this one.
func (s *Store) ShareObjects() {
	s.sharedTyped = map[*unstructured.Unstructured]client.Object{}
	s.sharedMetadata = map[*unstructured.Unstructured]*metav1.PartialObjectMetadata{}
	s.lastConversions = map[objectID]conversion{}
}

// FindMutated returns the name of a shared object that a reader has changed; empty if there is none.
func (s *Store) FindMutated() string {
	for existing, typed := range s.sharedTyped {
		fresh, err := s.scheme.New(existing.GroupVersionKind())
		if err != nil {
			continue
		}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(existing.Object, fresh); err != nil || !reflect.DeepEqual(fresh, typed) {
			return fmt.Sprintf("%s %s/%s", existing.GetKind(), existing.GetNamespace(), existing.GetName())
		}
	}
	return ""
}

// Typed returns an object in its Go type, which may be shared; nil for kinds without one.
func (s *Store) Typed(existing *unstructured.Unstructured) client.Object {
	if typed, ok := s.sharedTyped[existing]; ok {
		return typed
	}
	kind := existing.GroupVersionKind()
	if !s.scheme.Recognizes(kind) {
		return nil
	}
	created, err := s.scheme.New(kind)
	if err != nil {
		return nil
	}
	typed, ok := created.(client.Object)
	if !ok {
		return nil
	}
	bare, id := withoutManagedFields(existing), idOf(existing)
	entries, err := s.schemas.fieldSets.decodeEntries(managedFields(existing))
	if err != nil || convert(bare.Object, s.lastConversions[id], typed) != nil {
		return nil
	}
	typed.SetManagedFields(entries)
	if s.sharedTyped != nil {
		s.sharedTyped[existing], s.lastConversions[id] = typed, conversion{bare.Object, typed}
	}
	return typed
}

// copyOrShare fills the caller's object with a copy, or with the shared maps and slices.
func (s *Store) copyOrShare(existing *unstructured.Unstructured, kind schema.GroupVersionKind, into runtime.Object) error {
	if s.sharedTyped == nil {
		return copyInto(existing, kind, into)
	}
	switch into := into.(type) {
	case *unstructured.Unstructured:
		into.Object = maps.Clone(existing.Object)
		into.SetGroupVersionKind(kind)
		return nil
	case *metav1.PartialObjectMetadata:
		known, ok := s.sharedMetadata[existing]
		if !ok {
			known = &metav1.PartialObjectMetadata{}
			if err := copyInto(existing, kind, known); err != nil {
				return err
			}
			s.sharedMetadata[existing] = known
		}
		*into = *known
		return nil
	default:
		typed := s.Typed(existing)
		if typed == nil || reflect.TypeOf(typed) != reflect.TypeOf(into) {
			return copyInto(existing, kind, into)
		}
		reflect.ValueOf(into).Elem().Set(reflect.ValueOf(typed).Elem())
		return nil
	}
}

// fillShared fills a typed list with shared objects. It returns false if the items must be copied.
func (s *Store) fillShared(list client.ObjectList, found []*unstructured.Unstructured) bool {
	items := reflect.ValueOf(list).Elem().FieldByName("Items")
	if s.sharedTyped == nil || !items.IsValid() {
		return false
	}
	shared := reflect.MakeSlice(items.Type(), len(found), len(found))
	for i, object := range found {
		typed := s.Typed(object)
		if typed == nil || reflect.TypeOf(typed).Elem() != items.Type().Elem() {
			return false
		}
		shared.Index(i).Set(reflect.ValueOf(typed).Elem())
	}
	items.Set(shared)
	return true
}

// copyForCaller returns an object that the caller may change.
func (s *Store) copyForCaller(object *unstructured.Unstructured) *unstructured.Unstructured {
	if s.sharedTyped == nil {
		return object.DeepCopy()
	}
	return shallowCopy(object)
}

// respond fills the caller's object with the result of a write.
func (s *Store) respond(stored *unstructured.Unstructured, kind schema.GroupVersionKind, into runtime.Object) error {
	plain, ok := into.(*unstructured.Unstructured)
	if !ok {
		return copyInto(stored, kind, into)
	}
	plain.Object = s.copyForCaller(stored).Object
	plain.SetGroupVersionKind(kind)
	return nil
}

// DropShared releases the shared forms of a state that no store contains any more.
func (s *Store) DropShared(object *unstructured.Unstructured) {
	delete(s.sharedTyped, object)
	delete(s.sharedMetadata, object)
}
