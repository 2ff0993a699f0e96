// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// An edit is a JSON patch or a merge patch. Edits with the same name are alternatives.
type edit struct {
	name, subresource string
	patch             any
	// isDetail is set for edits of metadata, and below the fields of the spec.
	isDetail bool
}

var (
	listIndex  = regexp.MustCompile(`\[\d+\]`)
	lastNumber = regexp.MustCompile(`^(.*?)(\d{1,9})(\D*)$`)
)

func withoutIndexes(name string) string { return listIndex.ReplaceAllString(name, "[]") }

// editsOf changes and removes each field, label and annotation of an object. It also pauses and scales it, and removes its finalizers and owners.
func editsOf(object *unstructured.Unstructured) []edit {
	// Controllers add and remove metadata, and a merge patch does not depend on it.
	inMetadata := func(field string, value any) any { return map[string]any{"metadata": map[string]any{field: value}} }
	edits := []edit{{name: "add the annotation for a pause", patch: inMetadata("annotations", map[string]any{clusterv1.PausedAnnotation: "true"})}}
	setMetadata := func(name, field string, value any) {
		edits = append(edits, edit{name: name, patch: inMetadata(field, value), isDetail: true})
	}
	setMetadata("add a label", "labels", map[string]any{"example.com/new": "true"})
	for field, values := range map[string]map[string]string{"labels": object.GetLabels(), "annotations": object.GetAnnotations()} {
		for key, value := range values {
			subject := "the " + strings.TrimSuffix(field, "s") + " " + key
			setMetadata("remove "+subject, field, map[string]any{key: nil})
			setMetadata("change "+subject, field, map[string]any{key: otherText(value)})
		}
	}
	for field, count := range map[string]int{"finalizers": len(object.GetFinalizers()), "ownerReferences": len(object.GetOwnerReferences())} {
		if count > 0 {
			setMetadata("remove the "+field, field, nil)
		}
	}
	if replicas, scales, _ := unstructured.NestedInt64(object.Object, "spec", "replicas"); scales {
		edits = append(edits, edit{name: "change the scale", subresource: "scale", patch: map[string]any{"spec": map[string]any{"replicas": replicas + 2}}})
	}
	for field, value := range object.Object {
		if !slices.Contains([]string{"apiVersion", "kind", "metadata", "status"}, field) {
			edits = append(edits, editsAt(field, "/"+field, value)...)
		}
	}
	return edits
}

// editsAt returns the edits of a value and its parts. pointer is the path of field in a JSON patch.
func editsAt(field, pointer string, value any) []edit {
	isDetail := strings.Count(pointer, "/") > 2
	edits := []edit{{name: "remove " + field, patch: []any{map[string]any{"op": "remove", "path": pointer}}, isDetail: isDetail}}
	replace := func(verb string, other any) {
		edits = append(edits, edit{name: verb + " " + field, patch: []any{map[string]any{"op": "replace", "path": pointer, "value": other}}, isDetail: isDetail})
	}
	switch value := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			edits = append(edits, editsAt(field+"."+name, pointer+"/"+strings.NewReplacer("~", "~0", "/", "~1").Replace(name), value[name])...)
		}
	case []any:
		for i, element := range value {
			edits = append(edits, editsAt(fmt.Sprintf("%s[%d]", field, i), pointer+"/"+strconv.Itoa(i), element)...)
		}
	case string:
		replace("change", otherText(value))
	case bool:
		replace("change", !value)
	case int64:
		replace("change", value+1)
		replace("change", value+2) // the size of a control plane is odd
		replace("write 0 to", 0)
	}
	return edits
}

// otherText raises the last number, so that versions, durations and addresses stay valid. A text without a number gets longer.
func otherText(text string) string {
	parts := lastNumber.FindStringSubmatch(text)
	if parts == nil {
		return text + "x"
	}
	number, _ := strconv.Atoi(parts[2]) // it has at most nine digits
	return parts[1] + strconv.Itoa(number+1) + parts[3]
}
