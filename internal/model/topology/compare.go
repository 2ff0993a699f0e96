// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"maps"
	"reflect"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// SpecHashAnnotation on an object of a provider identifies the spec that the class stated for it.
const SpecHashAnnotation = "slipway.dev/spec-hash"

// Annotate sets one annotation.
func Annotate(object *unstructured.Unstructured, key, value string) {
	overlay(object.Object, map[string]any{"metadata": map[string]any{"annotations": map[string]any{key: value}}})
}

// SpecHash returns the value of SpecHashAnnotation.
func SpecHash(object *unstructured.Unstructured) string {
	hash, _, _ := unstructured.NestedString(object.Object, "metadata", "annotations", SpecHashAnnotation)
	return hash
}

func setSpecHash(object *unstructured.Unstructured) error {
	spec, _ := object.Object["spec"].(map[string]any)
	hash, err := contentHash(withoutTemplateMetadata(spec))
	Annotate(object, SpecHashAnnotation, hash)
	return err
}

// withoutTemplateMetadata leaves out the metadata in a template, which changes in place.
func withoutTemplateMetadata(spec map[string]any) map[string]any {
	if template, ok := spec["template"].(map[string]any); ok {
		spec, template = maps.Clone(spec), maps.Clone(template)
		delete(template, "metadata")
		spec["template"] = template
	}
	return spec
}

// NeedsApply reports whether an object differs from the wanted one.
func NeedsApply(existing plan.Object, wanted *unstructured.Unstructured) bool {
	if !plan.ObjectNeedsApply(wanted.GroupVersionKind(), existing, wanted, FieldManager, "") {
		return false
	}
	live, ok := existing.(*unstructured.Unstructured)
	if !ok {
		return true
	}
	live = asApplied(live, wanted)
	return plan.NeedsApply(live, withListDefaults(live, wanted), FieldManager, "")
}

// makesSameMachines reports whether applying an object over the existing one would leave the spec of new machines
// unchanged. Defaults of the API server and fields of other field managers make no difference.
func makesSameMachines(existing, wanted *unstructured.Unstructured) bool {
	if reflect.DeepEqual(existing.Object["spec"], wanted.Object["spec"]) {
		return true
	}
	existing = withFieldsOfThisVersion(asApplied(existing, wanted))
	same := withListDefaults(existing, wanted)
	metadata, _ := existing.Object["metadata"].(map[string]any)
	metadata = maps.Clone(metadata)
	delete(metadata, "managedFields") // the largest part, and irrelevant here
	same.Object["metadata"] = metadata
	path := []string{"spec", "template", "metadata"}
	unstructured.RemoveNestedField(same.Object, path...)
	if metadata, found, err := unstructured.NestedFieldNoCopy(existing.Object, path...); err == nil && found {
		if err := unstructured.SetNestedField(same.Object, metadata, path...); err != nil {
			return false
		}
	}
	return !plan.NeedsApply(existing, same, FieldManager, "")
}

// withListDefaults returns a copy of wanted with the fields that the API server has added to the items of lists. Managed fields
// do not distinguish them from fields that the class no longer states, so the hash decides.
func withListDefaults(existing, wanted *unstructured.Unstructured) *unstructured.Unstructured {
	result := wanted.DeepCopy()
	if hash := SpecHash(wanted); hash != "" && hash == SpecHash(existing) {
		addListDefaults(result.Object["spec"], existing.Object["spec"], false)
	}
	return result
}

func addListDefaults(wanted, live any, inList bool) {
	switch wanted := wanted.(type) {
	case map[string]any:
		fields, _ := live.(map[string]any)
		for name, value := range fields {
			if stated, exists := wanted[name]; exists {
				addListDefaults(stated, value, inList)
			} else if inList {
				wanted[name] = value
			}
		}
	case []any:
		if items, _ := live.([]any); len(items) == len(wanted) {
			for i := range items {
				addListDefaults(wanted[i], items[i], true)
			}
		}
	}
}
