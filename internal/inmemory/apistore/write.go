// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const statusSubresource = "status"

// defaultManager is the field manager of requests that name none.
const defaultManager = "unknown"

// Create adds an object.
func (s *Store) Create(_ context.Context, obj client.Object, options ...client.CreateOption) error {
	opts := client.CreateOptions{}
	opts.ApplyOptions(options)
	object, kind, err := s.toStored(obj)
	if err != nil {
		return err
	}
	s.generateName(object)
	object.SetDeletionTimestamp(nil)
	s.dropNulls(object)
	if err := s.normalize(object); err != nil {
		return err
	}
	if s.schemas.hasStatusSubresource(kind.GroupKind()) && kind != nodeKind {
		delete(object.Object, "status")
	}
	managed, err := s.schemas.recordUpdate(s.emptyObject(kind, object), object, managerOrDefault(opts.FieldManager), "")
	if err != nil {
		return err
	}
	if err := s.validate(nil, managed, ""); err != nil {
		return err
	}
	if s.Find(kind.GroupKind(), client.ObjectKeyFromObject(object)) != nil {
		return apierrors.NewAlreadyExists(groupResource(kind), object.GetName())
	}
	created := s.insert(managed)
	return s.respond(created, kind, obj)
}

// insert adds an object with the metadata that the server sets.
func (s *Store) insert(object *unstructured.Unstructured) *unstructured.Unstructured {
	s.setManagedFieldTimes(newObject(object.GroupVersionKind(), object), object)
	object.SetUID(s.generateUID(object))
	object.SetCreationTimestamp(s.Now())
	if s.schemas.hasGeneration(object.GroupVersionKind().GroupKind()) {
		object.SetGeneration(1)
	}
	object.SetDeletionTimestamp(nil)
	if object.Object["status"] == nil {
		s.schemas.setDefaults(object)
		if object.Object["status"] != nil {
			s.unsavedStatus[object] = true
		}
	}
	s.save(object)
	return object
}

// save stores a state under a new resource version.
func (s *Store) save(object *unstructured.Unstructured) {
	s.resourceVersion++
	object.SetResourceVersion(strconv.FormatUint(s.resourceVersion, 10))
	s.Put(object)
}

// replace stores a new state. It keeps read-only metadata and the fields of other subresources. It
// skips writes without changes, and removes a terminating object that has lost its last finalizer.
func (s *Store) replace(before, after *unstructured.Unstructured, subresource string) (*unstructured.Unstructured, error) {
	kind := before.GroupVersionKind().GroupKind()
	if subresource == statusSubresource {
		whole := shallowCopy(before)
		setOrDelete(whole.Object, "status", after.Object["status"])
		if !s.schemas.hasCRD(kind) {
			whole.Object["metadata"] = after.Object["metadata"]
		}
		setManagedFields(whole, managedFields(after))
		after = whole
	} else if s.schemas.hasStatusSubresource(kind) {
		setOrDelete(after.Object, "status", before.Object["status"])
	}
	after.SetUID(before.GetUID())
	after.SetCreationTimestamp(before.GetCreationTimestamp())
	after.SetDeletionTimestamp(before.GetDeletionTimestamp())
	after.SetDeletionGracePeriodSeconds(before.GetDeletionGracePeriodSeconds())
	after.SetGeneration(before.GetGeneration())
	after.SetResourceVersion(before.GetResourceVersion())
	s.setManagedFieldTimes(before, after)
	if !s.unsavedStatus[before] && EqualJSON(before.Object, after.Object) {
		return before, nil
	}
	if s.schemas.hasGeneration(kind) && specChanged(before, after) {
		after.SetGeneration(before.GetGeneration() + 1)
	}
	if err := s.validate(before, after, subresource); err != nil {
		return nil, err
	}
	delete(s.unsavedStatus, before)
	if after.GetDeletionTimestamp() != nil && len(after.GetFinalizers()) == 0 {
		s.Remove(after)
		return after, nil
	}
	s.save(after)
	return after, nil
}

// specChanged reports a difference outside metadata and status.
func specChanged(before, after *unstructured.Unstructured) bool {
	strip := func(object *unstructured.Unstructured) map[string]any {
		rest := map[string]any{}
		for field, value := range object.Object {
			if field != "metadata" && field != "status" {
				rest[field] = value
			}
		}
		return rest
	}
	return !EqualJSON(strip(before), strip(after))
}

func setOrDelete(content map[string]any, field string, value any) {
	if value == nil {
		delete(content, field)
		return
	}
	content[field] = value
}

// Now returns the time of the store's clock in the API's precision.
func (s *Store) Now() metav1.Time { return metav1.NewTime(s.now().UTC().Truncate(1e9)) }

// toStored converts a caller's object into the stored form: JSON values with a kind, and without a
// creation timestamp.
func (s *Store) toStored(obj client.Object) (*unstructured.Unstructured, schema.GroupVersionKind, error) {
	kind, err := s.GroupVersionKindFor(obj)
	if err != nil {
		return nil, kind, err
	}
	object := &unstructured.Unstructured{Object: map[string]any{}}
	if plain, ok := obj.(*unstructured.Unstructured); ok {
		object = plain.DeepCopy()
		floatsToInts(object.Object) // numbers from YAML are floats
	} else {
		raw, err := json.Marshal(obj)
		if err != nil {
			return nil, kind, fmt.Errorf("encode %s: %w", kind.Kind, err)
		}
		if err := utiljson.Unmarshal(raw, &object.Object); err != nil {
			return nil, kind, fmt.Errorf("decode %s: %w", kind.Kind, err)
		}
	}
	object.SetGroupVersionKind(kind)
	unstructured.RemoveNestedField(object.Object, "metadata", "creationTimestamp")
	return object, kind, nil
}

// newObject returns an object with nothing but kind and name.
func newObject(kind schema.GroupVersionKind, of metav1.Object) *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: map[string]any{}}
	object.SetGroupVersionKind(kind)
	object.SetNamespace(of.GetNamespace())
	object.SetName(of.GetName())
	return object
}

func managerOrDefault(manager string) string {
	if manager == "" {
		return defaultManager
	}
	return manager
}

// Update replaces an object.
func (s *Store) Update(_ context.Context, obj client.Object, options ...client.UpdateOption) error {
	opts := client.UpdateOptions{}
	opts.ApplyOptions(options)
	return s.update(obj, managerOrDefault(opts.FieldManager), "")
}

func (s *Store) update(obj client.Object, manager, subresource string) error {
	object, kind, err := s.toStored(obj)
	if err != nil {
		return err
	}
	existing := s.Find(kind.GroupKind(), client.ObjectKeyFromObject(object))
	switch {
	case existing == nil:
		return apierrors.NewNotFound(groupResource(kind), object.GetName())
	case object.GetUID() != "" && object.GetUID() != existing.GetUID():
		return apierrors.NewConflict(groupResource(kind), object.GetName(), fmt.Errorf("the UID is %s and not %s", existing.GetUID(), object.GetUID()))
	case object.GetResourceVersion() == "" && s.schemas.hasCRD(kind.GroupKind()):
		return apierrors.NewInvalid(kind.GroupKind(), object.GetName(), field.ErrorList{
			field.Invalid(field.NewPath("metadata", "resourceVersion"), "", "must be specified for an update"),
		})
	}
	stored, err := s.updateObject(existing, object, manager, subresource)
	if err != nil {
		return err
	}
	return copyInto(stored, kind, obj)
}

// updateObject stores a new state on behalf of a manager.
func (s *Store) updateObject(existing, changed *unstructured.Unstructured, manager, subresource string) (*unstructured.Unstructured, error) {
	s.dropNulls(changed)
	if err := s.normalize(changed); err != nil {
		return nil, err
	}
	managed, err := s.schemas.recordUpdate(existing, changed, manager, subresource)
	if err != nil {
		return nil, err
	}
	if err := s.checkPreconditions(existing, changed, subresource); err != nil {
		return nil, err
	}
	return s.replace(existing, managed, subresource)
}

// checkPreconditions compares the UID and versions in a write with the stored object.
func (s *Store) checkPreconditions(existing, changed *unstructured.Unstructured, subresource string) error {
	kind := existing.GroupVersionKind()
	if version := changed.GetResourceVersion(); version != "" && version != existing.GetResourceVersion() {
		return apierrors.NewConflict(groupResource(kind), existing.GetName(), errors.New("it has been changed"))
	}
	if subresource == statusSubresource && s.schemas.hasCRD(kind.GroupKind()) {
		return nil // the server ignores the other fields
	}
	var errs field.ErrorList
	if uid := changed.GetUID(); uid != "" && uid != existing.GetUID() {
		errs = append(errs, field.Invalid(field.NewPath("metadata", "uid"), uid, "field is immutable"))
	}
	if changed.GetDeletionTimestamp() != nil && existing.GetDeletionTimestamp() == nil {
		errs = append(errs, field.Invalid(field.NewPath("metadata", "deletionTimestamp"), changed.GetDeletionTimestamp(), "field is immutable"))
	}
	if len(errs) > 0 {
		return apierrors.NewInvalid(kind.GroupKind(), existing.GetName(), errs)
	}
	return nil
}

func (s *Store) validate(before, after *unstructured.Unstructured, subresource string) error {
	if s.Validate == nil {
		return nil
	}
	return s.Validate(before, after, subresource)
}

// MustModify changes an object without managed fields, for simulated components whose fields no
// controller applies. The function must leave other fields alone. It panics if Validate refuses the
// result, which is a mistake in the caller.
func (s *Store) MustModify(object *unstructured.Unstructured, subresource string, change func(content map[string]any)) *unstructured.Unstructured {
	after := CopyForChange(object)
	change(after.Object)
	s.schemas.setDefaults(after)
	stored, err := s.replace(object, after, subresource)
	if err != nil {
		panic(err)
	}
	return stored
}

// Modify changes an object on behalf of a manager, as an update or a write to a subresource does.
func (s *Store) Modify(object *unstructured.Unstructured, manager, subresource string, change func(content map[string]any)) (*unstructured.Unstructured, error) {
	after := CopyForChange(object)
	change(after.Object)
	s.schemas.setDefaults(after)
	managed, err := s.schemas.recordUpdate(object, after, manager, subresource)
	if err != nil {
		return nil, fmt.Errorf("modify %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return s.replace(object, managed, subresource)
}

// Accept stores a state without any checks, with the object's UID and a new resource version. The caller must not change it afterwards.
func (s *Store) Accept(object *unstructured.Unstructured) {
	if existing := s.Find(object.GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(object)); existing != nil {
		object.SetUID(existing.GetUID())
	} else {
		object.SetUID(s.generateUID(object))
	}
	s.save(object)
}

// AcceptDryRun stores the result of a server-side dry run. A new object gets a new UID.
func (s *Store) AcceptDryRun(object *unstructured.Unstructured) {
	object = object.DeepCopy()
	existing := s.Find(object.GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(object))
	if existing == nil {
		object.SetResourceVersion("")
		s.insert(object)
		return
	}
	object.SetUID(existing.GetUID())
	s.save(object)
}
