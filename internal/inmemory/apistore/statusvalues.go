// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"maps"
	"reflect"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// applyStatusValues is applyStatus for the most frequent apply: a manager states the same fields as before, with other values.
// That needs no validation, no new set of fields and no merge. It returns nil for all other applies.
func (s *schemas) applyStatusValues(custom crdSchema, live, stated *unstructured.Unstructured, manager string) *unstructured.Unstructured {
	entries := managedFields(live)
	own := slices.IndexFunc(entries, func(entry any) bool { return isStatusApplyOf(asMap(entry), manager) })
	if own < 0 {
		return nil
	}
	owned := asMap(asMap(entries[own])["fieldsV1"])
	status, ok := replaceValues(live.Object["status"], stated.Object["status"], asMap(owned["f:status"]), asMap(asMap(custom.fields["properties"])["status"]))
	if !ok || len(owned) != 1 {
		return nil
	}
	fields, errFields := s.fieldSets.setOf(owned)
	object, errObject := custom.converter.ObjectToTyped(withStatus(stated, nil))
	if errFields != nil || errObject != nil {
		return nil
	}
	if entries, _ := s.withStatusFields(entries, fields, object, manager, stated.GetAPIVersion()); entries == nil {
		return nil
	}
	live.Object["status"] = status
	return live
}

func isStatusApplyOf(entry map[string]any, manager string) bool {
	return entry["manager"] == manager && entry["operation"] == string(metav1.ManagedFieldsOperationApply) && entry["subresource"] == statusSubresource
}

func asMap(value any) map[string]any {
	fields, _ := value.(map[string]any)
	return fields
}

// replaceValues returns current with the stated values, if exactly the owned fields are stated, and only scalars change. It changes no argument.
func replaceValues(current, stated any, owned, valueSchema map[string]any) (result any, ok bool) {
	children := len(owned)
	if _, self := owned["."]; self {
		children--
	}
	switch stated := stated.(type) {
	case map[string]any:
		if valueSchema["x-kubernetes-map-type"] != "atomic" {
			return replaceFields(asMap(current), stated, owned, asMap(valueSchema["properties"]), children)
		}
	case []any:
		if listType := valueSchema["x-kubernetes-list-type"]; listType != nil && listType != "atomic" {
			items, _ := current.([]any)
			return replaceItems(items, stated, owned, valueSchema, children)
		}
	default:
		return stated, owned != nil && children == 0 && reflect.TypeOf(current) == reflect.TypeOf(stated)
	}
	return current, owned != nil && children == 0 && EqualJSON(current, stated)
}

func replaceFields(current, stated, owned, properties map[string]any, children int) (result map[string]any, ok bool) {
	if current == nil || len(stated) != children {
		return nil, false
	}
	result = maps.Clone(current)
	for name, field := range stated {
		property := asMap(properties[name])
		result[name], ok = replaceValues(current[name], field, asMap(owned["f:"+name]), property)
		if !ok || property == nil {
			return nil, false
		}
	}
	return result, true
}

// replaceItems handles lists with a single key of text, whose stated items keep their order.
func replaceItems(current, stated []any, owned, listSchema map[string]any, children int) (result []any, ok bool) {
	keys, _ := listSchema["x-kubernetes-list-map-keys"].([]any)
	if len(keys) != 1 || len(stated) != children {
		return nil, false
	}
	key, _ := keys[0].(string)
	result, at := slices.Clone(current), 0
	for _, item := range stated {
		name, isText := asMap(item)[key].(string)
		skipped := slices.IndexFunc(current[at:], func(other any) bool { return asMap(other)[key] == name })
		fields := asMap(owned[`k:{"`+key+`":"`+name+`"}`])
		if !isText || skipped < 0 || fields["."] == nil {
			return nil, false
		}
		at += skipped
		result[at], ok = replaceValues(current[at], item, fields, asMap(listSchema["items"]))
		if !ok {
			return nil, false
		}
		at++
	}
	return result, true
}
