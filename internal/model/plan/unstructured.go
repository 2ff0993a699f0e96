// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"encoding/base64"
	"reflect"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/structured-merge-diff/v6/value"
)

// toUnstructured returns the same as runtime.DefaultUnstructuredConverter. That one looks up each type and field again for each value, and
// every reconcile converts several objects. It remains in use for objects with unusual types.
func toUnstructured(object any) (map[string]any, error) {
	if _, plain := object.(runtime.Unstructured); !plain && reflect.TypeOf(object).Kind() == reflect.Pointer {
		converted, ok := converterOf(reflect.TypeOf(object))(reflect.ValueOf(object))
		if fields, isMap := converted.(map[string]any); ok && isMap {
			return fields, nil
		}
	}
	return runtime.DefaultUnstructuredConverter.ToUnstructured(object)
}

// converter returns the JSON value of a Go value, or false if it cannot.
type converter func(reflect.Value) (any, bool)

// converters holds the converter of each reflect.Type.
var converters sync.Map

func converterOf(t reflect.Type) converter {
	known, ok := converters.Load(t)
	if !ok {
		known, _ = converters.LoadOrStore(t, newConverter(t))
	}
	return known.(converter)
}

// laterConverterOf looks up a converter at its first use, because types can contain themselves.
func laterConverterOf(t reflect.Type) func() converter {
	return sync.OnceValue(func() converter { return converterOf(t) })
}

func newConverter(t reflect.Type) converter {
	switch kind, entry := t.Kind(), value.TypeReflectEntryOf(t); {
	case kind == reflect.Pointer:
		element := laterConverterOf(t.Elem())
		return orNull(func(v reflect.Value) (any, bool) { return element()(v.Elem()) })
	case entry.CanConvertToUnstructured() && kind == reflect.Struct:
		return func(v reflect.Value) (any, bool) {
			converted, err := entry.ToUnstructured(v)
			return converted, err == nil
		}
	case entry.CanConvertToUnstructured():
	case kind == reflect.String:
		return func(v reflect.Value) (any, bool) { return v.String(), true }
	case kind == reflect.Bool:
		return func(v reflect.Value) (any, bool) { return v.Bool(), true }
	case kind == reflect.Int, kind == reflect.Int32, kind == reflect.Int64:
		return func(v reflect.Value) (any, bool) { return v.Int(), true }
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return orNull(func(v reflect.Value) (any, bool) { return base64.StdEncoding.EncodeToString(v.Bytes()), true })
	case kind == reflect.Slice:
		return orNull(listConverter(laterConverterOf(t.Elem())))
	case kind == reflect.Map && t.Key().Kind() == reflect.String:
		return orNull(mapConverter(laterConverterOf(t.Elem())))
	case kind == reflect.Struct:
		if fields, ok := fieldsOf(t, nil); ok {
			return structConverter(fields)
		}
	}
	return func(reflect.Value) (any, bool) { return nil, false }
}

func orNull(convert converter) converter {
	return func(v reflect.Value) (any, bool) {
		if v.IsNil() {
			return nil, true
		}
		return convert(v)
	}
}

func listConverter(element func() converter) converter {
	return func(v reflect.Value) (_ any, ok bool) {
		items := make([]any, v.Len())
		for i := range items {
			items[i], ok = element()(v.Index(i))
			if !ok {
				return nil, false
			}
		}
		return items, true
	}
}

func mapConverter(element func() converter) converter {
	return func(v reflect.Value) (_ any, ok bool) {
		entries := make(map[string]any, v.Len())
		for entry := v.MapRange(); entry.Next(); {
			entries[entry.Key().String()], ok = element()(entry.Value())
			if !ok {
				return nil, false
			}
		}
		return entries, true
	}
}

func structConverter(fields []structField) converter {
	return func(v reflect.Value) (_ any, ok bool) {
		entries := map[string]any{}
		for i := range fields {
			field := &fields[i]
			of := v.FieldByIndex(field.index)
			if field.omitEmpty && isEmpty(of) || field.omitZero != nil && field.omitZero(of) {
				continue
			}
			entries[field.name], ok = field.convert()(of)
			if !ok {
				return nil, false
			}
		}
		return entries, true
	}
}

type structField struct {
	name      string
	index     []int
	omitEmpty bool
	omitZero  func(reflect.Value) bool
	convert   func() converter
}

// fieldsOf returns the fields of a struct and of the structs that it embeds, or false if one has no plain tag.
func fieldsOf(t reflect.Type, parent []int) (fields []structField, ok bool) {
	for field := range t.Fields() {
		tag, index := strings.Split(field.Tag.Get("json"), ","), slices.Concat(parent, field.Index)
		switch {
		case tag[0] == "-":
		case tag[0] != "" && field.IsExported():
			one := structField{name: tag[0], index: index, omitEmpty: slices.Contains(tag[1:], "omitempty"), convert: laterConverterOf(field.Type)}
			if slices.Contains(tag[1:], "omitzero") {
				one.omitZero = value.OmitZeroFunc(field.Type)
			}
			fields = append(fields, one)
		case field.Anonymous && field.Type.Kind() == reflect.Struct && !slices.Contains(tag, "omitzero") &&
			!value.TypeReflectEntryOf(field.Type).CanConvertToUnstructured():
			embedded, ok := fieldsOf(field.Type, index)
			if !ok {
				return nil, false
			}
			fields = append(fields, embedded...)
		default:
			return nil, false
		}
	}
	return fields, true
}

func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Array, reflect.Map, reflect.Slice:
		return v.Len() == 0
	case reflect.Struct:
		return false
	default:
		return v.IsZero()
	}
}
