// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
)

// generateName derives the suffix from the number of earlier objects, so that it is reproducible.
func (s *Store) generateName(object *unstructured.Unstructured) {
	if object.GetName() == "" && object.GetGenerateName() != "" {
		object.SetName(object.GetGenerateName() + string(s.generateUID(object))[:5])
	}
}

// normalize converts an object as the server does when it decodes one: it removes unknown fields and
// sets defaults. Custom kinds have a CRD for that, built-in ones a Go type.
func (s *Store) normalize(object *unstructured.Unstructured) error {
	kind := object.GroupVersionKind()
	if s.schemas.hasCRD(kind.GroupKind()) {
		custom, err := s.schemas.ofCRD(kind)
		if err != nil {
			return err
		}
		metadata, _ := object.Object["metadata"].(map[string]any)
		pruneMetadata(metadata)
		if pruned, changed := prune(object.Object, custom.fields, true); changed {
			object.Object, _ = pruned.(map[string]any)
		}
		s.schemas.setDefaults(object)
		return nil
	}
	if err := normalizeBuiltIn(object); err != nil {
		return err
	}
	switch kind {
	case secretKind:
		normalizeSecret(object)
	case nodeKind:
		status, _ := object.Object["status"].(map[string]any)
		if capacity, ok := status["capacity"]; ok && status["allocatable"] == nil {
			status = maps.Clone(status)
			status["allocatable"] = capacity
			object.Object["status"] = status
		}
	}
	return nil
}

func (s *Store) dropNulls(object *unstructured.Unstructured) {
	custom, _ := s.schemas.ofCRD(object.GroupVersionKind()) // normalize returns the error
	dropNulls(object.Object, custom.fields)
}

// emptyObject returns an object with nothing but a name.
func (s *Store) emptyObject(kind schema.GroupVersionKind, valueSchema metav1.Object) *unstructured.Unstructured {
	object := newObject(kind, valueSchema)
	if !s.schemas.hasCRD(kind.GroupKind()) {
		_ = normalizeBuiltIn(object) // an object without fields always converts
	}
	return object
}

// normalizeBuiltIn converts an object into its Go type and back.
func normalizeBuiltIn(object *unstructured.Unstructured) error {
	kind := object.GroupVersionKind()
	typed, err := clientgoscheme.Scheme.New(kind)
	// Helm's library adds CRDs to this scheme. A store must behave the same in programs with and without it.
	if err != nil || kind.Group == "apiextensions.k8s.io" {
		return nil // kinds without a Go type stay as they are
	}
	managed := managedFields(object)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(withoutManagedFields(object).Object, typed); err != nil {
		return apierrors.NewBadRequest(fmt.Sprintf("%s %s does not match its Go type: %v", kind.Kind, object.GetName(), err))
	}
	if object.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(typed); err != nil {
		return fmt.Errorf("encode %s: %w", kind.Kind, err)
	}
	object.SetGroupVersionKind(kind)
	setManagedFields(object, managed)
	return nil
}

// normalizeSecret does the same as the server's strategy for Secrets.
func normalizeSecret(object *unstructured.Unstructured) {
	if texts, _, _ := unstructured.NestedStringMap(object.Object, "stringData"); len(texts) > 0 {
		data := map[string]any{}
		if existing, ok := object.Object["data"].(map[string]any); ok {
			maps.Copy(data, existing)
		}
		for name, text := range texts {
			data[name] = base64.StdEncoding.EncodeToString([]byte(text))
		}
		object.Object["data"] = data
	}
	delete(object.Object, "stringData")
	if object.Object["type"] == nil {
		object.Object["type"] = "Opaque"
	}
}

// metadataFields are the known fields of metadata.
var metadataFields = []string{
	"name", "generateName", "namespace", "uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp",
	"deletionGracePeriodSeconds", "labels", "annotations", "ownerReferences", "finalizers", "managedFields", "selfLink",
}

// pruneMetadata removes empty and unknown fields, as encoding the Go type does.
func pruneMetadata(metadata map[string]any) {
	for name, value := range metadata {
		empty := value == nil || value == ""
		switch value := value.(type) {
		case map[string]any:
			empty = len(value) == 0
		case []any:
			empty = len(value) == 0
		}
		if empty || !slices.Contains(metadataFields, name) {
			delete(metadata, name)
		}
	}
}

// prune returns a value without the fields that are missing in its schema, and whether it removed any.
// It copies instead of changing the value, and only as much as necessary.
func prune(value any, valueSchema map[string]any, isRoot bool) (pruned any, changed bool) {
	switch value := value.(type) {
	case map[string]any:
		properties, _ := valueSchema["properties"].(map[string]any)
		additional, hasAdditional := valueSchema["additionalProperties"].(map[string]any)
		preserve, _ := valueSchema["x-kubernetes-preserve-unknown-fields"].(bool)
		embedded, _ := valueSchema["x-kubernetes-embedded-resource"].(bool)
		var shorter map[string]any
		for name, field := range value {
			var pruned any
			changed := true
			property, known := properties[name].(map[string]any)
			switch {
			case (isRoot || embedded) && (name == "apiVersion" || name == "kind" || name == "metadata"):
				continue
			case known:
				pruned, changed = prune(field, property, false)
			case hasAdditional:
				pruned, changed = prune(field, additional, false)
			case preserve || valueSchema["additionalProperties"] == true:
				continue
			}
			if !changed {
				continue
			}
			if shorter == nil {
				shorter = maps.Clone(value)
			}
			setOrDelete(shorter, name, pruned)
		}
		if shorter != nil {
			return shorter, true
		}
	case []any:
		items, hasItems := valueSchema["items"].(map[string]any)
		if preserve, _ := valueSchema["x-kubernetes-preserve-unknown-fields"].(bool); preserve && !hasItems {
			return value, false
		}
		var shorter []any
		for i, item := range value {
			pruned, changed := prune(item, items, false)
			if !changed {
				continue
			}
			if shorter == nil {
				shorter = slices.Clone(value)
			}
			shorter[i] = pruned
		}
		if shorter != nil {
			return shorter, true
		}
	}
	return value, false
}
