// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"maps"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
)

// asApplied returns a copy of an existing object without the changes that the API server and the webhooks of its provider made to
// the wanted spec. Otherwise these would look like a user's edits, and each reconcile would replace the object.
func asApplied(existing, wanted *unstructured.Unstructured) *unstructured.Unstructured {
	result := &unstructured.Unstructured{Object: maps.Clone(existing.Object)}
	stated, _ := wanted.Object["spec"].(map[string]any)
	spec, _ := copyJSON(existing.Object["spec"]).(map[string]any)
	if spec == nil {
		spec = map[string]any{}
	}
	sameIntent := SpecHash(wanted) != "" && SpecHash(wanted) == SpecHash(existing)
	if sameIntent && existing.GetGeneration() == 1 {
		overlay(spec, copyJSON(withoutTemplateMetadata(stated)).(map[string]any))
	}
	restoreOmitted(spec, stated, sameIntent)
	result.Object["spec"] = spec
	return result
}

// restoreOmitted adds the nulls that the API server has pruned. For the same intent it also adds other empty values, which
// webhooks drop.
func restoreOmitted(live, wanted any, sameIntent bool) {
	switch live := live.(type) {
	case map[string]any:
		fields, _ := wanted.(map[string]any)
		for name, value := range fields {
			stored, exists := live[name]
			switch {
			case value == nil && (sameIntent || !exists), !exists && sameIntent && isEmpty(value):
				live[name] = value
			case exists:
				restoreOmitted(stored, value, sameIntent)
			}
		}
	case []any:
		if items, _ := wanted.([]any); len(items) == len(live) {
			for i := range items {
				restoreOmitted(live[i], items[i], sameIntent)
			}
		}
	}
}

// isEmpty reports whether omitempty would drop a value.
func isEmpty(value any) bool {
	switch value := value.(type) {
	case map[string]any:
		for _, child := range value {
			if !isEmpty(child) {
				return false
			}
		}
		return true
	case []any:
		return len(value) == 0
	default:
		return value == nil || value == "" || value == false || value == int64(0)
	}
}

// withFieldsOfThisVersion limits managed fields that were applied in another API version to the fields of this
// one. The others have moved, which changes nothing.
func withFieldsOfThisVersion(object *unstructured.Unstructured) *unstructured.Unstructured {
	metadata, _ := object.Object["metadata"].(map[string]any)
	entries, _ := metadata["managedFields"].([]any)
	converted := make([]any, len(entries))
	for i, item := range entries {
		converted[i] = item
		if entry, _ := item.(map[string]any); entry["manager"] == FieldManager && entry["apiVersion"] != object.GetAPIVersion() {
			entry = maps.Clone(entry)
			entry["fieldsV1"] = presentFields(entry["fieldsV1"], object.Object)
			converted[i] = entry
		}
	}
	result := &unstructured.Unstructured{Object: maps.Clone(object.Object)}
	metadata = maps.Clone(metadata)
	metadata["managedFields"] = converted
	result.Object["metadata"] = metadata
	return result
}

func presentFields(managed, live any) map[string]any {
	owned, _ := managed.(map[string]any)
	fields, _ := live.(map[string]any)
	present := map[string]any{}
	for key, children := range owned {
		if name, isField := strings.CutPrefix(key, "f:"); isField && fields[name] != nil {
			present[key] = presentFields(children, fields[name])
		}
	}
	return present
}

// keepEquivalent reports whether two kubeadm configurations or their templates make the same nodes. If so, wanted gets the form
// of the existing one.
func keepEquivalent(existing, wanted *unstructured.Unstructured) bool {
	path := []string{"spec"}
	switch wanted.GroupVersionKind() {
	case bootstrapv1.GroupVersion.WithKind("KubeadmConfigTemplate"):
		path = append(path, "template", "spec")
	case bootstrapv1.GroupVersion.WithKind("KubeadmConfig"):
	default:
		return false
	}
	if !SameKubeadmConfig(existing, wanted, path...) {
		return false
	}
	spec, found, _ := unstructured.NestedFieldNoCopy(existing.Object, path...)
	return !found || unstructured.SetNestedField(wanted.Object, spec, path...) == nil
}

// SameKubeadmConfig reports whether the kubeadm configurations at a path in two objects make the same nodes.
func SameKubeadmConfig(a, b *unstructured.Unstructured, path ...string) bool {
	var specs [2]bootstrapv1.KubeadmConfigSpec
	for i, object := range []*unstructured.Unstructured{a, b} {
		fields, _, err := unstructured.NestedMap(object.Object, path...)
		if err != nil || runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(fields, &specs[i], true) != nil {
			return false
		}
	}
	return bootstrap.SameEffect(specs[0], specs[1])
}
