// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// objectID names an object in one version of its kind.
type objectID struct {
	kind schema.GroupVersionKind
	key  client.ObjectKey
}

func idOf(object *unstructured.Unstructured) objectID {
	return objectID{object.GroupVersionKind(), client.ObjectKeyFromObject(object)}
}

// conversion is a state of an object without its managed fields, in both forms.
type conversion struct {
	content map[string]any
	typed   client.Object
}

// convert fills an empty Go type. Most writes change a few fields, so it starts from an earlier state if there is one, and
// shares the unchanged parts with it.
func convert(content map[string]any, earlier conversion, into client.Object) error {
	if earlier.typed != nil {
		value := reflect.ValueOf(into).Elem()
		value.Set(reflect.ValueOf(earlier.typed).Elem())
		if convertChanges(earlier.content, content, value) {
			return nil
		}
		value.SetZero()
	}
	return runtime.DefaultUnstructuredConverter.FromUnstructured(content, into)
}

// convertChanges turns the Go value of before into that of after, without a change of the memory that it points to. If it returns false,
// the caller must convert the whole value.
func convertChanges(before, after any, value reflect.Value) bool {
	switch after := after.(type) {
	case string:
		if value.Kind() == reflect.String {
			value.SetString(after)
			return true
		}
	case int64:
		if value.Kind() == reflect.Int64 || value.Kind() == reflect.Int32 {
			value.SetInt(after)
			return true
		}
	case []any:
		// A named type may decode itself.
		if before, _ := before.([]any); value.Kind() == reflect.Slice && value.Type().Name() == "" && len(after) > 0 && len(before) == len(after) {
			value.Set(reflect.AppendSlice(reflect.MakeSlice(value.Type(), 0, len(after)), value))
			for i := range after {
				if !convertChanges(before[i], after[i], value.Index(i)) {
					return false
				}
			}
			return true
		}
	case map[string]any:
		if before, ok := before.(map[string]any); ok && value.Kind() == reflect.Struct {
			return reflect.ValueOf(before).Pointer() == reflect.ValueOf(after).Pointer() || convertFields(before, after, value)
		}
	}
	return EqualJSON(before, after)
}

func convertFields(before, after map[string]any, value reflect.Value) bool {
	fields := jsonFields(value.Type())
	var remaining []jsonField
	for _, field := range fields {
		if !convertChanges(before[field.name], after[field.name], value.FieldByIndex(field.index)) {
			remaining = append(remaining, field)
		}
	}
	if len(remaining) == 0 {
		return len(fields) > 0 || EqualJSON(before, after)
	}
	content, fresh := map[string]any{}, reflect.New(value.Type())
	for _, field := range remaining {
		content[field.name] = after[field.name]
	}
	if runtime.DefaultUnstructuredConverter.FromUnstructured(content, fresh.Interface()) != nil {
		return false
	}
	for _, field := range remaining {
		value.FieldByIndex(field.index).Set(fresh.Elem().FieldByIndex(field.index))
	}
	return true
}

type jsonField struct {
	name  string
	index []int
}

// fieldsByType caches the results of jsonFields.
var fieldsByType sync.Map

// jsonFields returns the fields of a struct and of the structs that it embeds; nil if it decodes itself or has a field without a tag.
func jsonFields(t reflect.Type) []jsonField {
	known, ok := fieldsByType.Load(t)
	if !ok {
		known, _ = fieldsByType.LoadOrStore(t, findJSONFields(t, nil))
	}
	return known.([]jsonField)
}

func findJSONFields(t reflect.Type, parent []int) (fields []jsonField) {
	if t.Kind() != reflect.Struct || reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return nil
	}
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		found := []jsonField{{name, slices.Concat(parent, field.Index)}}
		if name == "" && field.Anonymous {
			found = findJSONFields(field.Type, found[0].index)
		}
		if len(found) == 0 || found[0].name == "" {
			return nil
		}
		fields = append(fields, found...)
	}
	return fields
}
