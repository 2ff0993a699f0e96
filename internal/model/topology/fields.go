// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"reflect"

	"k8s.io/apimachinery/pkg/runtime"
)

// overlay sets fields in an object and keeps the others.
func overlay(object, fields map[string]any) {
	for name, value := range fields {
		over, isMap := value.(map[string]any)
		under, exists := object[name].(map[string]any)
		if isMap && exists {
			overlay(under, over)
			continue
		}
		object[name] = value
	}
}

func toFields[T any](value T) (map[string]any, error) {
	return runtime.DefaultUnstructuredConverter.ToUnstructured(&value)
}

func isZero[T any](value T) bool { return reflect.ValueOf(value).IsZero() }

func firstList[T any](lists ...[]T) []T {
	for _, list := range lists {
		if len(list) > 0 {
			return list
		}
	}
	return nil
}
