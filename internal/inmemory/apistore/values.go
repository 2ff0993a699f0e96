// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"maps"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// EqualJSON compares JSON values. Two states of an object share most of their maps, which need no comparison.
func EqualJSON(a, b any) bool {
	switch a := a.(type) {
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && (reflect.ValueOf(a).Pointer() == reflect.ValueOf(b).Pointer() || maps.EqualFunc(a, b, EqualJSON))
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, EqualJSON)
	case nil, string, bool, int64, float64:
		return a == b
	default:
		return reflect.DeepEqual(a, b)
	}
}

// withoutManagedFields returns a shallow copy without the largest part of most objects.
func withoutManagedFields(object *unstructured.Unstructured) *unstructured.Unstructured {
	bare := shallowCopy(object)
	setManagedFields(bare, nil)
	return bare
}

// CopyForChange returns a deep copy that shares the managed fields, so that fieldSetCache still knows them.
func CopyForChange(object *unstructured.Unstructured) *unstructured.Unstructured {
	changeable := withoutManagedFields(object).DeepCopy()
	setManagedFields(changeable, managedFields(object))
	return changeable
}
