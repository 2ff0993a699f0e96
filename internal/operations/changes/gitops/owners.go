// SPDX-License-Identifier: Apache-2.0

// Package gitops warns before a write that Flux, Argo CD or Helm would undo, or that overrides ClusterSettings.
package gitops

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/slipway-project/slipway/internal/model/objects/appliers"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// firstTool has no name if no tool applies the object.
func firstTool(object metav1.Object) appliers.Tool {
	for _, entry := range object.GetManagedFields() {
		if found, known := appliers.Tools[entry.Manager]; known && entry.Subresource == "" {
			return found
		}
	}
	return appliers.Tool{}
}

// changeWarnings names the fields that tools lose to a writer. The API server takes a field from its managers exactly if a write changes
// or removes it, so this needs no schema, and also works for a tool that uses another API version.
func changeWarnings(subject, writer string, before, after metav1.Object) (warnings []string) {
	const mostFields = 5
	for _, entry := range before.GetManagedFields() {
		owner, known := appliers.Tools[entry.Manager]
		if !known || entry.Manager == writer {
			continue
		}
		lost := appliers.Fields(entry)
		for _, kept := range after.GetManagedFields() {
			if kept.Manager == entry.Manager {
				lost = lost.Difference(appliers.Fields(kept))
			}
		}
		var paths []string
		lost.Leaves().Iterate(func(path fieldpath.Path) { paths = append(paths, pathText(path)) })
		slices.Sort(paths)
		if len(paths) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s manages %s of %s, and may undo this change. Make it in %s.",
				owner.Name, plan.JoinFirst(slices.Compact(paths), mostFields, ", "), subject, owner.Source))
		}
	}
	return warnings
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
