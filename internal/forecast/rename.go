// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// identity has the texts in which the objects of equal Machines differ.
type identity struct{ name, uid, address string }

func (id identity) rename(text string, to identity) string {
	if text == id.address {
		return to.address
	}
	return strings.ReplaceAll(strings.ReplaceAll(text, id.uid, to.uid), id.name, to.name)
}

func (id identity) isIn(text string) bool { return id.rename(text, identity{}) != text }

// copier returns a function that copies an object for other Machines, without its UID and resource version.
func (id identity) copier(object *unstructured.Unstructured) func(identity) *unstructured.Unstructured {
	if object == nil {
		return nil
	}
	rename := id.renamer(withoutVersion(object).Object) // not nil, because the object is named after the Machine
	return func(to identity) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: rename(to).(map[string]any)}
	}
}

// renamer searches a JSON value once for all its copies, which share the parts without the identity. It returns nil for such a part.
func (id identity) renamer(value any) func(identity) any {
	switch value := value.(type) {
	case string:
		if id.isIn(value) {
			return func(to identity) any { return id.rename(value, to) }
		}
	case []any:
		return id.listRenamer(value)
	case map[string]any:
		return id.mapRenamer(value)
	}
	return nil
}

func (id identity) listRenamer(list []any) func(identity) any {
	items := map[int]func(identity) any{}
	for i, item := range list {
		if rename := id.renamer(item); rename != nil {
			items[i] = rename
		}
	}
	if len(items) == 0 {
		return nil
	}
	return func(to identity) any {
		copied := slices.Clone(list)
		for i, rename := range items {
			copied[i] = rename(to)
		}
		return copied
	}
}

func (id identity) mapRenamer(content map[string]any) func(identity) any {
	fields := map[string]func(identity) any{}
	var keys []string // managed fields have the UIDs of owners in their keys
	for key, field := range content {
		if rename := id.renamer(field); rename != nil {
			fields[key] = rename
		}
		if id.isIn(key) {
			keys = append(keys, key)
		}
	}
	if len(fields)+len(keys) == 0 {
		return nil
	}
	return func(to identity) any {
		copied := maps.Clone(content)
		for key, rename := range fields {
			copied[key] = rename(to)
		}
		for _, key := range keys {
			field := copied[key]
			delete(copied, key)
			copied[id.rename(key, to)] = field
		}
		return copied
	}
}

// withoutVersion returns a shallow copy of an object and its metadata, without the UID and the resource version.
func withoutVersion(object *unstructured.Unstructured) *unstructured.Unstructured {
	content := maps.Clone(object.Object)
	metadata, _ := content["metadata"].(map[string]any)
	metadata = maps.Clone(metadata)
	delete(metadata, "uid")
	delete(metadata, "resourceVersion")
	content["metadata"] = metadata
	return &unstructured.Unstructured{Object: content}
}
