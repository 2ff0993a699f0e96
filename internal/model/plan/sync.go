// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"bytes"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

// SyncFields returns the patch that updates fields of an object to match an intent. It is for fields
// whose source can change after the object was created, such as the labels of a template. The fields
// are JSON pointers to maps, lists or values, such as "/metadata/labels". needed is false when nothing
// changes.
//
// The patch sets the stated fields. It removes fields that are no longer stated if, by the managedFields,
// the controller wrote them and no other client has changed them since. It removes a map or list that
// becomes empty.
//
// Fields with a default must be stated with that default. The API server sets the default on behalf of
// the controller that creates the object, so the patch would otherwise remove the field again and again.
//
// Use it for objects that a Create made. Apply does not work for them: the fields of a Create belong to
// another entry in managedFields than the fields of an Apply by the same manager, and leaving a field out of
// an Apply removes it only if no other entry owns it. Creating the objects by Apply is no solution,
// because that overwrites an existing object of another owner. A Patch by the same manager updates the
// entry of the Create.
func SyncFields(kind schema.GroupVersionKind, object Object, intent *unstructured.Unstructured, controller, reason string, fields ...string) (patch Patch, needed bool) {
	if MetadataInSync(object, intent, controller) {
		// This is the common case, and comparing the metadata in detail is most of the work.
		fields = slices.DeleteFunc(slices.Clone(fields), func(field string) bool { return field == "/metadata/labels" || field == "/metadata/annotations" })
		if len(fields) == 0 {
			return Patch{}, false
		}
	}
	parts := make([]string, len(fields))
	for i, field := range fields {
		parts[i], _, _ = strings.Cut(strings.TrimPrefix(field, "/"), "/")
	}
	live := LiveObject(kind, object, parts...)
	var created *fieldpath.Set // built when it is first needed, because most objects are in sync
	tests := []PatchOperation{{Op: "test", Path: "/metadata/uid", Value: string(object.GetUID())}}
	var changes []PatchOperation
	adds := false
	for _, field := range fields {
		names := strings.Split(strings.TrimPrefix(field, "/"), "/")
		before, exists := fieldAt(live.Object, names)
		wanted, _ := fieldAt(intent.Object, names)
		if equalValues(before, wanted) {
			continue
		}
		if created == nil {
			created = fieldsCreatedBy(live, FieldManager(controller))
		}
		parent, last := created, fieldpath.PathElement{FieldName: &names[len(names)-1]}
		for i := range names[:len(names)-1] {
			parent = childFields(parent, fieldpath.PathElement{FieldName: &names[i]})
		}
		after := syncValue(before, wanted, childFields(parent, last), parent.Members.Has(last), names[len(names)-1])
		if equalValues(before, after) {
			continue
		}
		switch {
		case !exists:
			adds = true
			changes = append(changes, PatchOperation{Op: "add", Path: field, Value: after})
			continue
		case after == nil:
			changes = append(changes, PatchOperation{Op: "remove", Path: field})
		default:
			changes = append(changes, PatchOperation{Op: "replace", Path: field, Value: after})
		}
		tests = append(tests, PatchOperation{Op: "test", Path: field, Value: before})
	}
	if adds {
		// A patch cannot test that a field is missing, so it tests that the object is unchanged.
		tests = append(tests, PatchOperation{Op: "test", Path: "/metadata/resourceVersion", Value: object.GetResourceVersion()})
	}
	return Patch{Ref: RefTo(kind, object), Operations: append(tests, changes...), Reason: reason}, len(changes) > 0
}

// MetadataInSync reports whether SyncFields would leave the labels and annotations of an object unchanged.
func MetadataInSync(object Object, wanted metav1.Object, controller string) bool {
	return mapInSync(object, "f:labels", object.GetLabels(), wanted.GetLabels(), controller) &&
		mapInSync(object, "f:annotations", object.GetAnnotations(), wanted.GetAnnotations(), controller)
}

// mapInSync reports whether a map has all wanted entries, and no others that the controller created.
func mapInSync(object Object, element string, current, wanted map[string]string, controller string) bool {
	for name, value := range wanted {
		if has, ok := current[name]; !ok || has != value {
			return false
		}
	}
	if len(current) == len(wanted) {
		return true
	}
	for _, entry := range object.GetManagedFields() {
		if entry.Manager != FieldManager(controller) || entry.Operation != metav1.ManagedFieldsOperationUpdate || entry.Subresource != "" {
			continue
		}
		created, inSync := managedFields(entry.FieldsV1.GetRawBytes()).at("f:metadata", element), true
		if created == nil {
			continue
		}
		err := created.each(func(element string, _ managedFields) bool {
			name, isField := strings.CutPrefix(element, "f:")
			_, exists := current[name]
			_, stated := wanted[name]
			inSync = !isField || !exists || stated
			return inSync
		})
		if err != nil || !inSync {
			return false
		}
	}
	return true
}

func fieldAt(object map[string]any, names []string) (any, bool) {
	value, exists, err := unstructured.NestedFieldNoCopy(object, names...)
	return value, exists && err == nil && value != nil
}

// fieldsCreatedBy returns the fields that a manager wrote by Create or Patch.
func fieldsCreatedBy(live *unstructured.Unstructured, manager string) *fieldpath.Set {
	created := fieldpath.NewSet()
	for _, text := range managedBy(live, manager, "", metav1.ManagedFieldsOperationUpdate) {
		var fields fieldpath.Set
		if err := fields.FromJSON(bytes.NewReader(text)); err == nil {
			created = created.Union(&fields)
		}
	}
	return created
}

func childFields(set *fieldpath.Set, element fieldpath.PathElement) *fieldpath.Set {
	if children, ok := set.Children.Get(element); ok {
		return children
	}
	return fieldpath.NewSet()
}

// syncValue returns the new value of a field. created are the fields below it that the controller created,
// and isCreated reports whether it created the field itself.
func syncValue(before, wanted any, created *fieldpath.Set, isCreated bool, field string) any {
	beforeFields, isMap := before.(map[string]any)
	wantedFields, wantsMap := wanted.(map[string]any)
	if isMap && (wantsMap || wanted == nil) {
		return syncMap(beforeFields, wantedFields, created)
	}
	beforeItems, isList := before.([]any)
	wantedItems, wantsList := wanted.([]any)
	if keys, keyed := listKeys[field]; keyed && isList && (wantsList || wanted == nil) {
		return syncList(beforeItems, wantedItems, created, keys)
	}
	if wanted == nil && !isCreated {
		return before
	}
	return wanted
}

func syncMap(before, wanted map[string]any, created *fieldpath.Set) any {
	after := make(map[string]any, len(wanted))
	for name, value := range before {
		element := fieldpath.PathElement{FieldName: &name}
		if next := syncValue(value, wanted[name], childFields(created, element), created.Members.Has(element), name); next != nil {
			after[name] = next
		}
	}
	for name, value := range wanted {
		if _, exists := before[name]; !exists {
			after[name] = value
		}
	}
	if len(after) == 0 && len(before) > 0 {
		return nil
	}
	return after
}

// syncList keeps the order of existing entries and appends new ones.
func syncList(before, wanted []any, created *fieldpath.Set, keys []string) any {
	after := make([]any, 0, len(wanted))
	for _, item := range before {
		var element fieldpath.PathElement
		created.Members.Iterate(func(candidate fieldpath.PathElement) {
			if candidate.Key != nil && hasKey(item, *candidate.Key) {
				element = candidate
			}
		})
		match := slices.IndexFunc(wanted, func(candidate any) bool { return sameKeys(candidate, item, keys) })
		switch {
		case match < 0 && element.Key == nil:
			after = append(after, item)
		case match >= 0 && element.Key == nil:
			after = append(after, syncValue(item, wanted[match], fieldpath.NewSet(), false, ""))
		case match >= 0:
			after = append(after, syncValue(item, wanted[match], childFields(created, element), true, ""))
		}
	}
	for _, item := range wanted {
		if !slices.ContainsFunc(before, func(candidate any) bool { return sameKeys(candidate, item, keys) }) {
			after = append(after, item)
		}
	}
	if len(after) == 0 && len(before) > 0 {
		return nil
	}
	return after
}
