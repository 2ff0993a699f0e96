// SPDX-License-Identifier: Apache-2.0

package install

import (
	"fmt"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// checkNoProvider refuses to replace the CRD of an installed provider, whose controller would run beside a built-in one.
func checkNoProvider(installed []apiextensionsv1.CustomResourceDefinition, definitions []*unstructured.Unstructured) error {
	for _, crd := range installed {
		if crd.Annotations[clusterv1.ProviderStateAnnotation] == clusterv1.ProviderInstalled &&
			slices.ContainsFunc(definitions, func(d *unstructured.Unstructured) bool { return d.GetName() == crd.Name }) {
			return fmt.Errorf("the installed provider %[1]s serves %[2]s, as a built-in one would: start with --disable=docker,memory; to use the built-in one, first run: slipway provider remove %[1]s",
				crd.Labels[clusterv1.ProviderNameLabel], crd.Name)
		}
	}
	return nil
}

// clearProviderState takes over the annotation that the removal of another provider has left on a CRD.
func clearProviderState(installed []apiextensionsv1.CustomResourceDefinition, definitions []*unstructured.Unstructured) {
	for _, crd := range installed {
		i := slices.IndexFunc(definitions, func(d *unstructured.Unstructured) bool { return d.GetName() == crd.Name })
		if i >= 0 && crd.Annotations[clusterv1.ProviderStateAnnotation] == clusterv1.ProviderRemoved {
			definitions[i].SetAnnotations(labels.Merge(labels.Set{clusterv1.ProviderStateAnnotation: ""}, definitions[i].GetAnnotations()))
		}
	}
}

func checkStoredVersions(installed []apiextensionsv1.CustomResourceDefinition, definitions []*unstructured.Unstructured) error {
	var problems []string
	for _, definition := range definitions {
		var known []string
		versions, _, err := unstructured.NestedSlice(definition.Object, "spec", "versions")
		if err != nil {
			return fmt.Errorf("read versions of CRD %s: %w", definition.GetName(), err)
		}
		for _, version := range versions {
			if fields, ok := version.(map[string]any); ok {
				name, _, _ := unstructured.NestedString(fields, "name")
				known = append(known, name)
			}
		}
		for _, present := range installed {
			if present.Name != definition.GetName() {
				continue
			}
			for _, stored := range present.Status.StoredVersions {
				if !slices.Contains(known, stored) {
					problems = append(problems, fmt.Sprintf("%s stores version %s, this slipway supports %s", present.Name, stored, strings.Join(known, ", ")))
				}
			}
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("a newer slipway wrote the data (%s): use that version or a later one, or another management cluster", strings.Join(problems, "; "))
}

// keepConvertedVersions adds the other versions and the conversion of an installed CRD to a definition that has no
// conversion. Without them, the API server refuses to apply objects that have managed fields in such a version.
func keepConvertedVersions(installed []apiextensionsv1.CustomResourceDefinition, definitions []*unstructured.Unstructured) error {
	for _, definition := range definitions {
		i := slices.IndexFunc(installed, func(crd apiextensionsv1.CustomResourceDefinition) bool { return crd.Name == definition.GetName() })
		spec, _ := definition.Object["spec"].(map[string]any)
		installedWithWebhook := i >= 0 && installed[i].Spec.Conversion != nil && installed[i].Spec.Conversion.Webhook != nil
		if !installedWithWebhook || spec == nil || spec["conversion"] != nil {
			continue
		}
		live, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&installed[i].Spec)
		if err != nil {
			return fmt.Errorf("read CRD %s: %w", definition.GetName(), err)
		}
		versions, _ := spec["versions"].([]any)
		liveVersions, _ := live["versions"].([]any)
		for j, version := range installed[i].Spec.Versions {
			if !version.Storage && !slices.ContainsFunc(versions, func(one any) bool { return one.(map[string]any)["name"] == version.Name }) {
				versions = append(versions, liveVersions[j])
			}
		}
		spec["versions"], spec["conversion"] = versions, live["conversion"]
		definition.SetLabels(labels.Merge(installed[i].Labels, definition.GetLabels())) // they name the versions of each contract
	}
	return nil
}
