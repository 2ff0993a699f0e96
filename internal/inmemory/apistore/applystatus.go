// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/typed"
	"sigs.k8s.io/structured-merge-diff/v6/value"
)

// applyStatus applies a status without a FieldManager, which takes several times as long. It returns nil
// if the result may differ from that of a FieldManager. The result is the same if the manager states
// all fields that it owns, and no field of another manager: then nothing is removed, and nobody loses
// a field.
func (s *schemas) applyStatus(live, stated *unstructured.Unstructured, manager string) *unstructured.Unstructured {
	status, _ := stated.Object["status"].(map[string]any)
	current, _ := live.Object["status"].(map[string]any)
	entries := managedFields(live)
	custom, _ := s.ofCRD(stated.GroupVersionKind()) // the FieldManager returns the error
	statesOnlyStatus := identifiesOnly(stated) && len(status) > 0
	if custom.converter == nil || !statesOnlyStatus || len(entries) == 0 {
		return nil
	}
	if hasEmptyValue(status) || hasEmptyValue(current) {
		return nil
	}
	if merged := s.applyStatusValues(custom, live, stated, manager); merged != nil {
		return merged
	}
	config, err := custom.converter.ObjectToTyped(withStatus(stated, status))
	if err != nil {
		return nil
	}
	fields, err := config.ToFieldSet()
	if err != nil {
		return nil
	}
	fields = &fieldpath.Set{Children: fields.Children} // without apiVersion and kind
	before := config
	if current != nil {
		if before, err = typed.AsTyped(value.NewValueInterface(withStatus(stated, current).Object), config.Schema(), config.TypeRef()); err != nil {
			return nil
		}
	}
	entries, changed := s.withStatusFields(entries, fields, before, manager, stated.GetAPIVersion())
	if entries == nil {
		return nil
	}
	merged := config
	if current != nil {
		if merged, err = before.Merge(config); err != nil {
			return nil
		}
		if changed && value.Equals(before.AsValue(), merged.AsValue()) {
			return nil // the time of the entry then depends on its history
		}
	}
	content, _ := merged.AsValue().Unstructured().(map[string]any)
	live.Object["status"] = content["status"]
	setManagedFields(live, entries)
	return live
}

// withStatus returns an object with nothing but its kind and a status.
func withStatus(object *unstructured.Unstructured, status map[string]any) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{"apiVersion": object.GetAPIVersion(), "kind": object.GetKind(), "status": status}}
}

// identifiesOnly reports whether an object has no metadata that an apply could change, and no fields
// besides the status.
func identifiesOnly(object *unstructured.Unstructured) bool {
	metadata, _ := object.Object["metadata"].(map[string]any)
	for name, field := range metadata {
		if _, isText := field.(string); !isText || !slices.Contains([]string{"name", "namespace", "uid", "resourceVersion"}, name) {
			return false
		}
	}
	for name := range object.Object {
		if !slices.Contains([]string{"apiVersion", "kind", "metadata", "status"}, name) {
			return false
		}
	}
	return true
}

// hasEmptyValue reports a null, an empty map or an empty list. Its owner owns it as a whole, until it
// gets an item.
func hasEmptyValue(field any) bool {
	switch field := field.(type) {
	case nil:
		return true
	case map[string]any:
		for _, child := range field {
			if hasEmptyValue(child) {
				return true
			}
		}
		return field != nil && len(field) == 0
	case []any:
		return len(field) == 0 || slices.ContainsFunc(field, hasEmptyValue)
	}
	return false
}

// withStatusFields returns the managed fields after a manager has applied fields of the status, and
// whether they differ. It returns nil if the apply removes or takes over a field.
func (s *schemas) withStatusFields(entries []any, fields *fieldpath.Set, object *typed.TypedValue, manager, apiVersion string) (result []any, changed bool) {
	own, same := -1, false
	for i, one := range entries {
		entry, _ := one.(map[string]any)
		content, ok := entry["fieldsV1"].(map[string]any)
		if !ok || entry["apiVersion"] != apiVersion {
			return nil, false
		}
		owned, err := s.fieldSets.setOf(content)
		if err != nil || !s.fieldSets.fitsSchema(owned, object) {
			return nil, false
		}
		switch {
		case !isStatusApplyOf(entry, manager):
			if !owned.Intersection(fields).Empty() {
				return nil, false
			}
		case entry["time"] == nil || owned != fields && !owned.Difference(fields).Empty():
			return nil, false
		default:
			own, same = i, owned == fields || owned.Equals(fields)
		}
	}
	if same {
		return entries, false
	}
	text, err := fields.ToJSON()
	if err != nil {
		return nil, false
	}
	content, err := s.fieldSets.decode(text)
	if err != nil {
		return nil, false
	}
	result = slices.Clone(entries)
	entry := map[string]any{
		"manager": manager, "operation": string(metav1.ManagedFieldsOperationApply), "apiVersion": apiVersion,
		"fieldsType": "FieldsV1", "subresource": statusSubresource,
	}
	if own >= 0 {
		existing, _ := entries[own].(map[string]any)
		entry = maps.Clone(existing)
	} else {
		own, result = len(result), append(result, nil)
	}
	entry["fieldsV1"], entry["time"] = content, time.Now().UTC().Format(time.RFC3339)
	result[own] = entry
	return result, true
}
