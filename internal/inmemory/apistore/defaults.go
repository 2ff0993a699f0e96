// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// onlyDefaults returns the parts of a schema that lead to defaults; nil if it has none. Few fields have one, and each write
// would otherwise visit all.
func onlyDefaults(valueSchema any) map[string]any {
	fields, ok := valueSchema.(map[string]any)
	if !ok {
		return nil
	}
	reduced, kept := map[string]any{}, map[string]any{}
	if value, exists := fields["default"]; exists {
		reduced["default"], reduced["nullable"] = value, fields["nullable"]
	}
	for _, name := range []string{"items", "additionalProperties"} {
		if below := onlyDefaults(fields[name]); below != nil {
			reduced[name] = below
		}
	}
	properties, _ := fields["properties"].(map[string]any)
	for name, property := range properties {
		if below := onlyDefaults(property); below != nil {
			kept[name], reduced["properties"] = below, kept
		}
	}
	if len(reduced) == 0 {
		return nil
	}
	return reduced
}

// setDefaults sets the defaults of the object's schema.
func (s *schemas) setDefaults(object *unstructured.Unstructured) {
	custom, _ := s.ofCRD(object.GroupVersionKind()) // normalize and the FieldManager return the error
	setDefaults(object.Object, custom.defaults)
}

func setDefaults(value any, valueSchema map[string]any) {
	switch value := value.(type) {
	case map[string]any:
		properties, _ := valueSchema["properties"].(map[string]any)
		for name, property := range properties {
			property, ok := property.(map[string]any)
			if !ok {
				continue
			}
			current, exists := value[name]
			if defaultValue, hasDefault := property["default"]; hasDefault && (!exists || current == nil && property["nullable"] != true) {
				value[name] = floatsToInts(runtime.DeepCopyJSONValue(defaultValue))
			}
			if value[name] != nil {
				setDefaults(value[name], property)
			}
		}
		if additional, ok := valueSchema["additionalProperties"].(map[string]any); ok {
			for name := range value {
				if properties[name] == nil {
					setDefaults(value[name], additional)
				}
			}
		}
	case []any:
		if items, ok := valueSchema["items"].(map[string]any); ok {
			for _, item := range value {
				setDefaults(item, items)
			}
		}
	}
}
