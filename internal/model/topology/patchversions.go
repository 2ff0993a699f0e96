// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apischema "k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/conversion"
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
	onlyExternalPatches := len(selected) == 0 && HasExternalPatches(class)
	if referenced != template.GetAPIVersion() && onlyExternalPatches && isConvertible(template.GroupVersionKind().GroupKind()) {
		return referenced
	}
	switch {
	case referenced != template.GetAPIVersion() && slices.Contains(selected, referenced) && isConvertible(template.GroupVersionKind().GroupKind()):
		return referenced
	case len(selected) == 0 || slices.Contains(selected, template.GetAPIVersion()):
		return template.GetAPIVersion()
	default:
		return selected[0]
	}
}

// ReadTemplate reads a template in the API version in which its class needs it. read returns nil for a missing object.
func ReadTemplate(class *clusterv1.ClusterClass, named clusterv1.ClusterClassTemplateReference, read func(contract.Ref) (*contract.Object, error)) (*contract.Object, error) {
	ref := ContractRef(named)
	current, err := read(ref)
	if err != nil || current == nil || !NeedsNamedVersion(class, named, current.GroupVersionKind()) {
		return current, err
	}
	ref.Version = apischema.FromAPIVersionAndKind(named.APIVersion, named.Kind).Version
	return read(ref)
}

// NeedsNamedVersion reports whether a class needs a template in the version that it names instead of its provider's current one.
// Slipway converts its own kinds, and patches that are written for the current version keep their effect.
func NeedsNamedVersion(class *clusterv1.ClusterClass, named clusterv1.ClusterClassTemplateReference, current apischema.GroupVersionKind) bool {
	apiVersion := current.GroupVersion().String()
	if named.APIVersion == apiVersion || isConvertible(current.GroupKind()) {
		return false
	}
	return !slices.ContainsFunc(class.Spec.Patches, func(patch clusterv1.ClusterClassPatch) bool {
		return slices.ContainsFunc(patch.Definitions, func(definition clusterv1.PatchDefinition) bool {
			return definition.Selector.APIVersion == apiVersion && definition.Selector.Kind == named.Kind
		})
	})
}

func isConvertible(kind apischema.GroupKind) bool {
	converter, err := conversion.BuiltIn()
	return err == nil && converter.Converts(kind)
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
		return nil, fmt.Errorf("patches select %s in %s, and the class gets it in %s: name one version that its provider serves in templateRef and in all selectors", template.GetKind(), apiVersion, template.GetAPIVersion())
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

// dropRefusedEmpty lets patches create a list that later ones may fill, as published classes do, although Slipway's kinds refuse
// an empty one. Reading their schemas takes time, so it looks for an empty value first.
func dropRefusedEmpty(template *unstructured.Unstructured) {
	if !hasEmptyValue(template.Object["spec"]) {
		return
	}
	if converter, err := conversion.BuiltIn(); err == nil {
		converter.DropRefusedEmpty(template)
	}
}

func hasEmptyValue(value any) bool {
	switch value := value.(type) {
	case map[string]any:
		return len(value) == 0 || slices.ContainsFunc(slices.Collect(maps.Values(value)), hasEmptyValue)
	case []any:
		return len(value) == 0 || slices.ContainsFunc(value, hasEmptyValue)
	default:
		return value == ""
	}
}
