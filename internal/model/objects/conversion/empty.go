// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// DropRefusedEmpty removes the empty lists, objects and texts from the spec of an object in v1beta2 that its CRD would refuse.
// A field is valid without them, and means the same.
func (c *Converter) DropRefusedEmpty(from *unstructured.Unstructured) {
	if kind := from.GroupVersionKind(); kind.Version == Stored && c.Converts(kind.GroupKind()) {
		dropRefusedEmpty(from.Object["spec"], schemaOf(c.kinds[kind.GroupKind()].stored, "spec"))
	}
}

// dropRefusedEmpty reports whether the value itself is empty afterwards, and refused for that.
func dropRefusedEmpty(value any, schema *props) bool {
	if schema == nil {
		return false
	}
	needsSome := func(minimum *int64) bool { return minimum != nil && *minimum > 0 }
	switch value := value.(type) {
	case string:
		return value == "" && needsSome(schema.MinLength)
	case []any:
		for _, item := range value {
			if schema.Items != nil {
				dropRefusedEmpty(item, schema.Items.Schema)
			}
		}
		return len(value) == 0 && needsSome(schema.MinItems)
	case object:
		for name, child := range value {
			if property, known := schema.Properties[name]; known && dropRefusedEmpty(child, &property) && !slices.Contains(schema.Required, name) {
				delete(value, name)
			}
		}
		return len(value) == 0 && needsSome(schema.MinProperties)
	default:
		return false
	}
}
