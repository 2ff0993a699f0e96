// SPDX-License-Identifier: Apache-2.0

package components

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
)

// Template is a file of a release with the objects of a cluster or a class.
type Template struct {
	File string
	// Variables has true for the variables with a default.
	Variables map[string]bool
	text      string
}

func parseTemplate(file string, raw []byte) (t Template, err error) {
	t.File = file
	if t.text, err = manifest.Text(raw); err == nil {
		t.text, t.Variables, err = parseVariables(t.text)
	}
	if err != nil {
		return t, fmt.Errorf("%s: %w", file, err)
	}
	return t, nil
}

// plainValue matches the values that cannot end a text or a document in YAML.
var plainValue = regexp.MustCompile(`^(\w[-\w./+=@]*)?$`)

// Render returns the objects in a namespace, as clusterctl does. Variables are filled in as text, so it refuses a value that changes more
// than its own place. Errors can quote plain values.
func (t Template) Render(namespace string, values map[string]string) ([]*unstructured.Unstructured, error) {
	var unusual []string
	for _, name := range slices.Sorted(maps.Keys(t.Variables)) {
		if !plainValue.MatchString(values[name]) {
			unusual = append(unusual, name)
		}
	}
	// The two drafts differ only in the places of these values.
	with := func(placeholder string, kept ...string) map[string]string {
		changed := maps.Clone(values)
		for _, name := range unusual {
			if !slices.Contains(kept, name) {
				changed[name] = placeholder
			}
		}
		return changed
	}
	placeholder, fits := strings.Repeat("a", 64), keepsShape
	first, err := t.objects(with(placeholder))
	second, _ := t.objects(with(strings.Repeat("b", 64)))
	if err != nil || len(second) != len(first) { // a variable may be the place of whole lines
		placeholder, fits = "", keepsKind
		first, err = t.objects(with(placeholder))
		second = first
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", t.File, err)
	}
	objects := first
	// Each value alone shows which one is wrong. The last round has all of them.
	for _, kept := range append(slices.Collect(slices.Chunk(unusual, 1)), unusual) {
		objects, err = t.objects(with(placeholder, kept...))
		valid := err == nil && len(objects) == len(first)
		for i := 0; valid && i < len(objects); i++ {
			valid = fits(first[i].Object, second[i].Object, objects[i].Object)
		}
		if !valid { // the parser's message could quote the value
			return nil, fmt.Errorf("%s: the value of %s breaks the YAML around it, or adds objects or fields; check its quotes, colons and line breaks",
				t.File, strings.Join(kept, " or "))
		}
	}
	for _, object := range objects {
		moveTo(namespace, object)
	}
	return objects, nil
}

func (t Template) objects(values map[string]string) (objects []*unstructured.Unstructured, err error) {
	text, err := evaluate(t.text, func(name string) (string, bool) { return values[name], true })
	if err != nil {
		return nil, err
	}
	content, err := manifest.Read([]byte(text))
	for _, object := range content.Objects {
		objects = append(objects, object.Unstructured)
	}
	return objects, err
}

// keepsShape reports whether a value equals two drafts wherever these equal each other.
func keepsShape(first, second, value any) bool {
	if reflect.DeepEqual(first, second) {
		return reflect.DeepEqual(first, value)
	}
	switch first := first.(type) {
	case map[string]any:
		second, _ := second.(map[string]any)
		fields, _ := value.(map[string]any)
		names := slices.Sorted(maps.Keys(first))
		if !slices.Equal(names, slices.Sorted(maps.Keys(second))) { // a variable names a field
			return len(fields) == len(first)
		}
		return slices.Equal(names, slices.Sorted(maps.Keys(fields))) &&
			!slices.ContainsFunc(names, func(name string) bool { return !keepsShape(first[name], second[name], fields[name]) })
	case []any:
		second, _ := second.([]any)
		items, _ := value.([]any)
		valid := len(items) == len(first) && len(second) == len(first)
		for i := range min(len(first), len(second)) {
			if text, isText := first[i].(string); isText && text != second[i] { // as in [${SSH_KEYS}], which takes several
				return true
			}
			valid = valid && keepsShape(first[i], second[i], items[i])
		}
		return valid
	}
	return true
}

func keepsKind(draft, _, value any) bool {
	return reflect.DeepEqual(draft.(map[string]any)["kind"], value.(map[string]any)["kind"])
}

// clusterWideKinds are the kinds to which clusterctl gives no namespace.
var clusterWideKinds = []string{
	namespaceKind, "Node", "PersistentVolume", "PodSecurityPolicy", "CertificateSigningRequest", "ClusterRoleBinding", "ClusterRole", "VolumeAttachment",
	"StorageClass", "CSIDriver", "CSINode", "ValidatingWebhookConfiguration", "MutatingWebhookConfiguration", crdKind, "PriorityClass", "RuntimeClass",
}

func moveTo(namespace string, object *unstructured.Unstructured) {
	if !slices.Contains(clusterWideKinds, object.GetKind()) {
		object.SetNamespace(namespace)
	}
	switch object.GetKind() {
	case namespaceKind:
		object.SetName(namespace)
	case "RoleBinding", "ClusterRoleBinding":
		subjects, _ := object.Object["subjects"].([]any)
		for _, one := range subjects {
			if subject, _ := one.(map[string]any); subject["namespace"] != nil {
				subject["namespace"] = namespace
			}
		}
	}
}
