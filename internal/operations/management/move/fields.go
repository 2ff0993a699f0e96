// SPDX-License-Identifier: Apache-2.0

package move

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

type object = unstructured.Unstructured

// key identifies an object on either side.
type key struct {
	schema.GroupKind
	namespace, name string
}

func keyOf(o *object) key {
	return key{o.GroupVersionKind().GroupKind(), o.GetNamespace(), o.GetName()}
}

// named returns an object for a request.
func named(kind schema.GroupVersionKind, namespace, name string) *object {
	o := &object{}
	o.SetGroupVersionKind(kind)
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}

func nameOf(o *object) *object { return named(o.GroupVersionKind(), o.GetNamespace(), o.GetName()) }

func field(from map[string]any, path ...string) any {
	value, _, _ := unstructured.NestedFieldNoCopy(from, path...)
	return value
}

func text(from map[string]any, path ...string) string {
	value, _ := field(from, path...).(string)
	return value
}

func objectsAt(from map[string]any, path ...string) []map[string]any {
	list, _ := field(from, path...).([]any)
	var found []map[string]any
	for _, item := range list {
		if item, ok := item.(map[string]any); ok {
			found = append(found, item)
		}
	}
	return found
}

func hasAnnotation(o *object, name string) bool {
	return field(o.Object, "metadata", "annotations", name) != nil
}

func annotate(o *object, name, value string) {
	annotations := o.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[name] = value
	o.SetAnnotations(annotations)
}

// typed converts an object that an API server has validated.
func typed[T any](o *object) *T {
	converted := new(T)
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, converted)
	return converted
}

func ofKind(objects []*object, kind schema.GroupVersionKind) (found []*object) {
	for _, o := range objects {
		if is(o, kind) {
			found = append(found, o)
		}
	}
	return found
}

// matches reports whether the label selector in a field selects an object. A missing one selects all.
func matches(selector any, o *object) bool {
	return parseSelector(selector).Matches(labels.Set(o.GetLabels()))
}

func parseSelector(selector any) labels.Selector {
	fields, _ := selector.(map[string]any)
	parsed, err := metav1.LabelSelectorAsSelector(typed[metav1.LabelSelector](&object{Object: fields}))
	if err != nil {
		return labels.Nothing()
	}
	return parsed
}
