// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/structured-merge-diff/v6/value"
)

// LiveObject converts an object that was read to the form that NeedsApply and SyncFields compare. When
// fields such as "status" are given, the result may lack the others, except for the managed fields. An
// unstructured object is returned unchanged, and may belong to the cache.
func LiveObject(kind schema.GroupVersionKind, object Object, fields ...string) *unstructured.Unstructured {
	if untyped, ok := object.(*unstructured.Unstructured); ok {
		return untyped
	}
	// The managed fields stay JSON, because converting them costs more than all other fields.
	managed := object.GetManagedFields()
	if part, ok := withFields(object, fields).(Object); ok {
		part.SetManagedFields(nil)
		object = part
	}
	content, err := toUnstructured(object)
	if err != nil {
		panic(fmt.Sprintf("convert %s: %v", kind.Kind, err))
	}
	live := &unstructured.Unstructured{Object: content}
	live.SetGroupVersionKind(kind)
	if len(managed) > 0 {
		metadata, ok := content["metadata"].(map[string]any)
		if !ok {
			metadata = map[string]any{}
			content["metadata"] = metadata
		}
		entries := make([]any, len(managed))
		for i, entry := range managed {
			var fields managedFields
			if entry.FieldsV1 != nil {
				fields = entry.FieldsV1.GetRawBytes()
			}
			entries[i] = map[string]any{"manager": entry.Manager, "operation": string(entry.Operation), "subresource": entry.Subresource, "fieldsV1": fields}
		}
		metadata["managedFields"] = entries
	}
	return live
}

// withFields returns a shallow copy of a typed object that has only the given fields, or all when none
// are given.
func withFields(object Object, fields []string) any {
	part := reflect.New(reflect.TypeOf(object).Elem())
	part.Elem().Set(reflect.ValueOf(object).Elem())
	for i := range part.Elem().NumField() {
		field, _, _ := strings.Cut(part.Elem().Type().Field(i).Tag.Get("json"), ",")
		if len(fields) > 0 && field != "" && !slices.Contains(fields, field) {
			part.Elem().Field(i).SetZero()
		}
	}
	return part.Interface()
}

// ObjectNeedsApply is NeedsApply for an object in the form in which it was read.
func ObjectNeedsApply(kind schema.GroupVersionKind, object Object, intent *unstructured.Unstructured, manager, subresource string) bool {
	fields := slices.Collect(maps.Keys(intent.Object))
	if rest, ok := withoutIdentity(intent.Object["metadata"]).(map[string]any); ok && len(rest) == 0 {
		fields = slices.DeleteFunc(fields, func(field string) bool { return field == "metadata" })
	}
	return NeedsApply(LiveObject(kind, object, fields...), intent, manager, subresource)
}

// NeedsApply reports whether applying an intent would change the live object: a field differs, or the
// field manager owns a field that the intent no longer states. With it a settled object causes no
// writes, even after a restart.
func NeedsApply(live *unstructured.Unstructured, intent *unstructured.Unstructured, manager, subresource string) bool {
	for field, wanted := range intent.Object {
		switch field {
		case "apiVersion", "kind":
			continue
		case "metadata":
			wanted = withoutIdentity(wanted)
		}
		if !Covers(live.Object[field], wanted, field) {
			return true
		}
	}
	return slices.ContainsFunc(managedBy(live, manager, subresource, metav1.ManagedFieldsOperationApply), func(owned managedFields) bool {
		return !owned.statedBy(intent.Object)
	})
}

func withoutIdentity(metadata any) any {
	fields, ok := metadata.(map[string]any)
	if !ok {
		return metadata
	}
	rest := maps.Clone(fields)
	for _, field := range []string{"name", "namespace", "uid", "resourceVersion"} {
		delete(rest, field)
	}
	return rest
}

// HasConditions reports whether an object has the conditions that a field manager states, and no others
// from it. It gives the same answer as ObjectNeedsApply for an intent with these conditions, without
// converting the object, except that it may return false for an object that needs no apply.
func HasConditions(object Object, current, stated []metav1.Condition, manager string) bool {
	items := make([]any, len(stated))
	for i, condition := range stated {
		if !slices.Contains(current, condition) {
			return false
		}
		items[i] = map[string]any{"type": condition.Type, "status": nil, "reason": nil, "message": nil, "lastTransitionTime": nil, "observedGeneration": nil}
	}
	for _, entry := range object.GetManagedFields() {
		if entry.Manager == manager && entry.Subresource == "status" && entry.Operation == metav1.ManagedFieldsOperationApply {
			return managedFields(entry.FieldsV1.GetRawBytes()).statedBy(map[string]any{"status": map[string]any{"conditions": items}})
		}
	}
	return false
}

// listKeys are the keys of the list maps in the API. Other lists are compared as a whole.
var listKeys = map[string][]string{
	"conditions": {"type"}, "ownerReferences": {"uid"}, "failureDomains": {"name"}, "versions": {"version"},
	"readinessGates": {"conditionType"}, "availabilityGates": {"conditionType"}, "taints": {"key", "effect"},
}

// Covers reports whether a live value has everything that an intent states for a field. Additional map
// and list entries do not matter.
func Covers(live, wanted any, field string) bool {
	switch wanted := wanted.(type) {
	case map[string]any:
		if len(wanted) == 0 {
			// The controller states nothing, for example no status.
			return true
		}
		liveFields, ok := live.(map[string]any)
		if !ok {
			return false
		}
		for name, value := range wanted {
			if liveValue, ok := liveFields[name]; !ok || !Covers(liveValue, value, name) {
				return false
			}
		}
		return true
	case []any:
		liveItems, ok := live.([]any)
		return ok && coversList(liveItems, wanted, field)
	default:
		return equalValues(live, wanted)
	}
}

func coversList(live, wanted []any, field string) bool {
	if field == "finalizers" {
		return !slices.ContainsFunc(wanted, func(item any) bool { return !slices.Contains(live, item) })
	}
	keys, keyed := listKeys[field]
	if keyed && len(wanted) > 0 {
		_, keyed = wanted[0].(map[string]any) // the failureDomains of a MachinePool are strings
	}
	if !keyed {
		return len(live) == len(wanted) && equalValues(live, wanted)
	}
	for _, item := range wanted {
		match := slices.IndexFunc(live, func(candidate any) bool { return sameKeys(candidate, item, keys) })
		if match < 0 || !Covers(live[match], item, "") {
			return false
		}
	}
	return true
}

func sameKeys(a, b any, keys []string) bool {
	left, ok := a.(map[string]any)
	if !ok {
		return false
	}
	right, ok := b.(map[string]any)
	if !ok {
		return false
	}
	return !slices.ContainsFunc(keys, func(key string) bool { return !equalValues(left[key], right[key]) })
}

func hasKey(item any, key value.FieldList) bool {
	fields, ok := item.(map[string]any)
	if !ok {
		return false
	}
	for _, field := range key {
		if !value.Equals(value.NewValueInterface(normalize(fields[field.Name])), field.Value) {
			return false
		}
	}
	return true
}

// equalValues avoids reflection and copies for the types of JSON, because each reconcile compares hundreds of values.
func equalValues(a, b any) bool {
	switch a := a.(type) {
	case nil, string, bool:
		return a == b
	case int, int32, int64, float64:
		return normalize(a) == normalize(b)
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && maps.EqualFunc(a, b, equalValues)
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, equalValues)
	default:
		return equality.Semantic.DeepEqual(a, b)
	}
}

// normalize makes numbers comparable: JSON decodes them to float64, converters to int64.
func normalize(v any) any {
	switch v := v.(type) {
	case int:
		return int64(v)
	case int32:
		return int64(v)
	case float64:
		if v == float64(int64(v)) {
			return int64(v)
		}
		return v
	case map[string]any:
		out := make(map[string]any, len(v))
		for key, item := range v {
			out[key] = normalize(item)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = normalize(item)
		}
		return out
	default:
		return v
	}
}
