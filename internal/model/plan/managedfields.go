// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/value"
)

// managedFields is the JSON of metav1.FieldsV1. It is compared in place, because every reconcile
// compares many objects and building a fieldpath.Set costs more than the comparison.
type managedFields []byte

var errManagedFields = errors.New("managed fields are not valid")

// managedBy returns the fields of a manager in a live object: in the form of an API server, or in that
// of LiveObject.
func managedBy(live *unstructured.Unstructured, manager, subresource string, operation metav1.ManagedFieldsOperationType) []managedFields {
	metadata, _ := live.Object["metadata"].(map[string]any)
	entries, _ := metadata["managedFields"].([]any)
	var found []managedFields
	for _, item := range entries {
		entry, ok := item.(map[string]any)
		if !ok || entry["manager"] != manager || entry["operation"] != string(operation) {
			continue
		}
		if of, _ := entry["subresource"].(string); of != subresource {
			continue
		}
		switch fields := entry["fieldsV1"].(type) {
		case nil:
		case managedFields:
			if len(fields) > 0 {
				found = append(found, fields)
			}
		default:
			if raw, err := json.Marshal(fields); err == nil {
				found = append(found, raw)
			}
		}
	}
	return found
}

// each calls visit with each element of the outermost object, such as "f:spec", and the fields
// below it, until visit returns false.
func (f managedFields) each(visit func(element string, below managedFields) bool) error {
	rest := bytes.TrimSpace(f)
	if len(rest) < 2 || rest[0] != '{' || rest[len(rest)-1] != '}' {
		return errManagedFields
	}
	rest = rest[1 : len(rest)-1]
	for {
		rest = bytes.TrimLeft(rest, " \t\r\n,")
		if len(rest) == 0 {
			return nil
		}
		end := stringEnd(rest)
		if end < 0 {
			return errManagedFields
		}
		element, err := unquote(rest[:end])
		if err != nil {
			return err
		}
		rest = bytes.TrimLeft(rest[end:], " \t\r\n:")
		end = objectEnd(rest)
		if end < 0 {
			return errManagedFields
		}
		if !visit(element, managedFields(rest[:end])) {
			return nil
		}
		rest = rest[end:]
	}
}

// at returns the fields below a path; nil when there are none.
func (f managedFields) at(path ...string) managedFields {
	for _, wanted := range path {
		var found managedFields
		err := f.each(func(element string, below managedFields) bool {
			if element == wanted {
				found = below
			}
			return found == nil
		})
		if err != nil || found == nil {
			return nil
		}
		f = found
	}
	return f
}

// statedBy reports whether a value has all the fields. Fields that cannot be read count as missing.
func (f managedFields) statedBy(object any) bool {
	stated := true
	err := f.each(func(element string, below managedFields) bool {
		var child any
		var found bool
		switch {
		case element == ".": // the map or list itself
			return true
		case strings.HasPrefix(element, "f:"):
			fields, _ := object.(map[string]any)
			child, found = fields[element[len("f:"):]]
		default:
			child, found = listItem(object, element)
		}
		stated = found && below.statedBy(child)
		return stated
	})
	return err == nil && stated
}

// listItem finds the item of a list that an element such as `k:{"type":"Ready"}` or `v:"a"` names.
func listItem(list any, element string) (any, bool) {
	items, _ := list.([]any)
	if name, text, ok := singleTextKey(element); ok {
		for _, item := range items {
			if fields, _ := item.(map[string]any); fields[name] == text {
				return item, true
			}
		}
		return nil, false
	}
	parsed, err := fieldpath.DeserializePathElement(element)
	if err != nil {
		return nil, false
	}
	found := slices.IndexFunc(items, func(item any) bool {
		switch {
		case parsed.Key != nil:
			return hasKey(item, *parsed.Key)
		case parsed.Value != nil:
			return value.Equals(value.NewValueInterface(normalize(item)), *parsed.Value)
		default:
			return false
		}
	})
	if found < 0 {
		return nil, false
	}
	return items[found], true
}

// singleTextKey reads the most frequent elements, such as `k:{"type":"Ready"}`, without a parser.
func singleTextKey(element string) (name, text string, ok bool) {
	rest, begins := strings.CutPrefix(element, `k:{"`)
	rest, ends := strings.CutSuffix(rest, `"}`)
	name, text, ok = strings.Cut(rest, `":"`)
	return name, text, ok && begins && ends && strings.Count(rest, `"`) == 2 && !strings.Contains(rest, `\`)
}

// stringEnd returns the index after the JSON string that text begins with; -1 when there is none.
func stringEnd(text []byte) int {
	if len(text) == 0 || text[0] != '"' {
		return -1
	}
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return -1
}

// objectEnd returns the index after the JSON object that text begins with; -1 when there is none.
func objectEnd(text []byte) int {
	if len(text) == 0 || text[0] != '{' {
		return -1
	}
	depth := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			length := stringEnd(text[i:])
			if length < 0 {
				return -1
			}
			i += length - 1
		case '{':
			depth++
		case '}':
			depth--
			if depth == 0 {
				return i + 1
			}
		}
	}
	return -1
}

func unquote(text []byte) (string, error) {
	if !bytes.ContainsRune(text, '\\') {
		return string(text[1 : len(text)-1]), nil
	}
	if bytes.Count(text, []byte(`\`)) == bytes.Count(text[:len(text)-1], []byte(`\"`)) { // as in the keys of list items
		return strings.ReplaceAll(string(text[1:len(text)-1]), `\"`, `"`), nil
	}
	var unquoted string
	err := json.Unmarshal(text, &unquoted)
	return unquoted, err
}

// Manages reports whether a field manager states a field of an object by server-side apply.
func Manages(object Object, manager string, path ...string) bool {
	return slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		appliedByManager := entry.Manager == manager && entry.Operation == metav1.ManagedFieldsOperationApply
		if !appliedByManager || entry.Subresource != "" || entry.FieldsV1 == nil {
			return false
		}
		fields := map[string]any{}
		if json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
			return false
		}
		for _, name := range path {
			below, exists := fields["f:"+name].(map[string]any)
			if !exists {
				return false
			}
			fields = below
		}
		return true
	})
}
