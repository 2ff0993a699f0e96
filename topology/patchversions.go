// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apischema "k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/conversion"
)

// patchVersion returns the API version in which the class patches a template. A class can have definitions for several;
// then the version of its reference decides, if the template can be converted to it.
func patchVersion(class *clusterv1.ClusterClass, template *unstructured.Unstructured, referenced string, of use) string {
	var selected []string
	for _, patch := range class.Spec.Patches {
		for _, definition := range patch.Definitions {
			selector := definition.Selector
			if apischema.FromAPIVersionAndKind(selector.APIVersion, selector.Kind).GroupKind() == template.GroupVersionKind().GroupKind() && selectsUse(selector, of) {
				selected = append(selected, selector.APIVersion)
			}
		}
	}
	switch {
	case referenced != template.GetAPIVersion() && slices.Contains(selected, referenced) && isConvertible(template):
		return referenced
	case len(selected) == 0 || slices.Contains(selected, template.GetAPIVersion()):
		return template.GetAPIVersion()
	default:
		return selected[0]
	}
}

func isConvertible(template *unstructured.Unstructured) bool {
	converter, err := conversion.BuiltIn()
	return err == nil && converter.Converts(template.GroupVersionKind().GroupKind())
}

// convertTemplate converts templates of Slipway's kinds. Only their providers can convert the others.
func convertTemplate(template *unstructured.Unstructured, apiVersion string) (*unstructured.Unstructured, error) {
	if template.GetAPIVersion() == apiVersion {
		return template, nil
	}
	converter, err := conversion.BuiltIn()
	if err != nil {
		return nil, err
	}
	if !converter.Converts(template.GroupVersionKind().GroupKind()) {
		return nil, fmt.Errorf("patches select %s in %s, and its provider serves it in %s: write them for that version", template.GetKind(), apiVersion, template.GetAPIVersion())
	}
	return converter.Convert(template, apischema.FromAPIVersionAndKind(apiVersion, "").Version, nil)
}

// allowForDropped returns the operation for a converted template, which has lost the empty values that a patch may expect.
// It returns "" if nothing is left to do.
func allowForDropped(template map[string]any, pointer []string, op string) (string, error) {
	parent, last := pointer[:len(pointer)-1], pointer[len(pointer)-1]
	isMissing := func(path []string) bool {
		_, found, err := unstructured.NestedFieldNoCopy(template, path...)
		return !found && err == nil // a path through a list is an error
	}
	switch {
	case op == "add" && (last == "-" || last == "0") && isMissing(parent):
		return op, set(template, parent, []any{}, false)
	case op == "replace" && isMissing(pointer):
		return "add", nil
	case op == "remove" && isMissing(pointer):
		return "", nil
	default:
		return op, nil
	}
}
