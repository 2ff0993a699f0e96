// SPDX-License-Identifier: Apache-2.0

package simulate

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

// Change lists how an apply changes one object.
type Change struct {
	// Object is "Kind namespace/name".
	Object string `json:"object"`
	// New is true for an object that does not exist yet. Its fields are not listed.
	New    bool          `json:"new,omitempty"`
	Fields []FieldChange `json:"fields,omitempty"`
}

// FieldChange is one changed field. From is nil for an added field, To for a removed one. Values that
// may be secret are not shown.
type FieldChange struct {
	Path string `json:"path"`
	From any    `json:"from,omitempty"`
	To   any    `json:"to,omitempty"`
}

func (f FieldChange) String() string {
	switch {
	case f.From == nil:
		return fmt.Sprintf("%s: set to %s", f.Path, formatValue(f.To))
	case f.To == nil:
		return fmt.Sprintf("%s: removed (was %s)", f.Path, formatValue(f.From))
	default:
		return fmt.Sprintf("%s: %s -> %s", f.Path, formatValue(f.From), formatValue(f.To))
	}
}

// formatValue prints a value on one line.
func formatValue(value any) string {
	if text, ok := value.(string); ok && len(text) <= maxValueLength && !strings.ContainsAny(text, "\n\"") && text != "" {
		return text
	}
	raw, err := json.Marshal(value)
	if err != nil {
		raw = fmt.Append(nil, value)
	}
	if len(raw) > maxValueLength {
		return strings.ToValidUTF8(string(raw[:maxValueLength]), "") + fmt.Sprintf("... (%d bytes)", len(raw))
	}
	return string(raw)
}

// maxValueLength limits the length of a printed value, in bytes.
const maxValueLength = 200

// redacted replaces values that may be secret.
const redacted = "(not shown)"

// Diff compares two states of an object; before is nil for a new one. It ignores the status and the
// metadata that the server maintains.
func Diff(before, after *unstructured.Unstructured) Change {
	change := Change{Object: displayName(after.GetKind(), types.NamespacedName{Namespace: after.GetNamespace(), Name: after.GetName()})}
	if before == nil {
		change.New = true
		return change
	}
	diffFields(userFields(before), userFields(after), "", after.GetKind() == "Secret", &change.Fields)
	return change
}

// userFields returns the fields that users set.
func userFields(object *unstructured.Unstructured) map[string]any {
	rest := map[string]any{}
	for field, value := range object.Object {
		if field != "metadata" && field != "status" && field != "apiVersion" && field != "kind" {
			rest[field] = value
		}
	}
	metadata := map[string]any{}
	for _, field := range []string{"labels", "annotations", "finalizers", "ownerReferences"} {
		if value, found, _ := unstructured.NestedFieldNoCopy(object.Object, "metadata", field); found {
			metadata[field] = value
		}
	}
	rest["metadata"] = metadata
	return rest
}

func diffFields(before, after any, path string, secret bool, into *[]FieldChange) {
	if equality.Semantic.DeepEqual(before, after) {
		return
	}
	// These lists of a ClusterClass are too long to show as a whole.
	if path == ".spec.variables" || path == ".spec.patches" {
		if left, right := itemsByName(before), itemsByName(after); left != nil && right != nil && sameOrder(before, after, left, right) {
			before, after = left, right
		}
	}
	left, isMap := before.(map[string]any)
	right, areMaps := after.(map[string]any)
	if (isMap || before == nil) && (areMaps || after == nil) && (isMap || areMaps) {
		names := map[string]bool{}
		for name := range left {
			names[name] = true
		}
		for name := range right {
			names[name] = true
		}
		for _, name := range slices.Sorted(maps.Keys(names)) {
			diffFields(fieldNamed(left, name), fieldNamed(right, name), path+pathElement(name), secret, into)
		}
		return
	}
	if mayBeSecret(path, secret) {
		before, after = redact(before), redact(after)
	}
	*into = append(*into, FieldChange{Path: strings.TrimPrefix(path, "."), From: before, To: after})
}

// itemsByName returns nil unless each item of a list has a name of its own.
func itemsByName(list any) map[string]any {
	items, isList := list.([]any)
	named := map[string]any{}
	for _, item := range items {
		named[itemName(item)] = item
	}
	if _, unnamed := named[""]; !isList || unnamed || len(named) < len(items) {
		return nil
	}
	return named
}

func itemName(item any) string {
	fields, _ := item.(map[string]any)
	name, _ := fields["name"].(string)
	return name
}

// sameOrder compares the order of the items that are in both lists, which matters for patches.
func sameOrder(before, after any, inBefore, inAfter map[string]any) bool {
	common := func(list any, other map[string]any) (names []string) {
		items, _ := list.([]any)
		for _, item := range items {
			if other[itemName(item)] != nil {
				names = append(names, itemName(item))
			}
		}
		return names
	}
	return slices.Equal(common(before, inAfter), common(after, inBefore))
}

func fieldNamed(fields map[string]any, name string) any { return fields[name] }

// pathElement quotes names that contain dots, slashes or spaces.
func pathElement(name string) string {
	if strings.ContainsAny(name, "./ ") {
		return fmt.Sprintf("[%q]", name)
	}
	return "." + name
}

// mayBeSecret covers the values of Secrets, and the files and commands in bootstrap configurations.
func mayBeSecret(path string, secret bool) bool {
	if secret && !strings.HasPrefix(path, ".metadata") {
		return true
	}
	for _, part := range []string{".files", ".users", ".bootstrapTokens", ".discovery", ".certificateKey", ".preKubeadmCommands", ".postKubeadmCommands"} {
		if strings.HasSuffix(path, part) || strings.Contains(path, part+".") {
			return true
		}
	}
	return false
}

func redact(value any) any {
	if value == nil {
		return nil
	}
	return redacted
}
