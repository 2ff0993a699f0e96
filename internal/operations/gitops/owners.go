// SPDX-License-Identifier: Apache-2.0

// Package gitops warns before a write that Flux, Argo CD or Helm would undo.
package gitops

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// tool applies objects from a source, again and again.
type tool struct{ name, source string }

// tools are known by the default names of their field managers. Labels would not do: controllers copy them to other objects.
var tools = map[string]tool{
	"kustomize-controller":          {"Flux", "the source of its Kustomization"},
	"helm-controller":               {"Flux", "its HelmRelease"},
	"argocd-controller":             {"Argo CD", "the source of its Application"},
	"argocd-application-controller": {"Argo CD", "the source of its Application"},
	"helm":                          {"Helm", "the chart or its values"},
}

// firstTool has no name if no tool applies the object.
func firstTool(object metav1.Object) tool {
	for _, entry := range object.GetManagedFields() {
		if found, known := tools[entry.Manager]; known && entry.Subresource == "" {
			return found
		}
	}
	return tool{}
}

// changeWarnings names the fields that tools lose to a writer. The API server takes a field from its managers exactly if a write changes
// or removes it, so this needs no schema, and also works for a tool that uses another API version.
func changeWarnings(subject, writer string, before, after metav1.Object) (warnings []string) {
	const mostFields = 5
	for _, entry := range before.GetManagedFields() {
		owner, known := tools[entry.Manager]
		if !known || entry.Manager == writer {
			continue
		}
		lost := fieldsOf(entry)
		for _, kept := range after.GetManagedFields() {
			if kept.Manager == entry.Manager {
				lost = lost.Difference(fieldsOf(kept))
			}
		}
		var paths []string
		lost.Leaves().Iterate(func(path fieldpath.Path) { paths = append(paths, pathText(path)) })
		if slices.Sort(paths); len(paths) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s manages %s of %s, and may undo this change. Make it in %s.",
				owner.name, plan.JoinFirst(slices.Compact(paths), mostFields, ", "), subject, owner.source))
		}
	}
	return warnings
}

func fieldsOf(entry metav1.ManagedFieldsEntry) *fieldpath.Set {
	fields := fieldpath.NewSet()
	if entry.FieldsV1 != nil {
		_ = fields.FromJSON(bytes.NewReader(entry.FieldsV1.GetRawBytes())) // the server has encoded them
	}
	return fields
}

// pathText identifies the items of lists only by their names. Their other keys, such as the value of an argument, may be secret.
func pathText(path fieldpath.Path) string {
	text := ""
	for _, element := range path {
		if element.FieldName != nil {
			text += "." + *element.FieldName
		} else if element.Key != nil {
			for _, key := range *element.Key {
				if key.Name == "name" {
					text += fmt.Sprintf("[%v]", key.Value.Unstructured())
				}
			}
		}
	}
	return strings.TrimPrefix(text, ".")
}
