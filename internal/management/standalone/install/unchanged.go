// SPDX-License-Identifier: Apache-2.0

package install

import (
	"maps"
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// withoutUnchanged drops the definitions that are installed as they are. The API server takes seconds to apply them without effect.
func withoutUnchanged(installed []apiextensionsv1.CustomResourceDefinition, definitions []*unstructured.Unstructured) []*unstructured.Unstructured {
	return slices.DeleteFunc(definitions, func(definition *unstructured.Unstructured) bool {
		i := slices.IndexFunc(installed, func(crd apiextensionsv1.CustomResourceDefinition) bool { return crd.Name == definition.GetName() })
		return i >= 0 && isInstalledAs(&installed[i], definition)
	})
}

// isInstalledAs may return false for a CRD that an apply would not change, such as one with a label of a user.
func isInstalledAs(live *apiextensionsv1.CustomResourceDefinition, definition *unstructured.Unstructured) bool {
	established, _ := isEstablished(live)
	owned := slices.ContainsFunc(live.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool { return entry.Manager == FieldManager })
	sameMetadata := maps.Equal(live.Labels, definition.GetLabels()) && maps.Equal(live.Annotations, definition.GetAnnotations())
	if !established || !owned || !sameMetadata {
		return false
	}
	wanted := &apiextensionsv1.CustomResourceDefinition{}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(definition.Object, wanted); err != nil {
		return false // the API server describes the mistake
	}
	apiextensionsv1.SetObjectDefaults_CustomResourceDefinition(wanted)
	return equality.Semantic.DeepEqual(live.Spec, wanted.Spec)
}
