// SPDX-License-Identifier: Apache-2.0

// Package appliers recognizes the fields that Flux, Argo CD or Helm would set back.
package appliers

import (
	"bytes"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

// Tool applies objects from a source, again and again.
type Tool struct{ Name, Source string }

// Tools are known by the default names of their field managers. Labels would not do: controllers copy them to other objects.
var Tools = map[string]Tool{
	"kustomize-controller":          {"Flux", "the source of its Kustomization"},
	"helm-controller":               {"Flux", "its HelmRelease"},
	"argocd-controller":             {"Argo CD", "the source of its Application"},
	"argocd-application-controller": {"Argo CD", "the source of its Application"},
	"helm":                          {"Helm", "the chart or its values"},
}

// Of returns the tool that manages a field.
func Of(object metav1.Object, path ...string) (tool Tool, found bool) {
	var field fieldpath.Path
	for _, name := range path {
		field = append(field, fieldpath.PathElement{FieldName: &name})
	}
	for _, entry := range object.GetManagedFields() {
		if tool, known := Tools[entry.Manager]; known && Fields(entry).Has(field) {
			return tool, true
		}
	}
	return Tool{}, false
}

// Fields returns the fields of one manager.
func Fields(entry metav1.ManagedFieldsEntry) *fieldpath.Set {
	fields := fieldpath.NewSet()
	if entry.FieldsV1 != nil {
		_ = fields.FromJSON(bytes.NewReader(entry.FieldsV1.GetRawBytes())) // the server has encoded them
	}
	return fields
}
