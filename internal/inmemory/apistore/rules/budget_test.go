// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"fmt"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// expensiveCRD has a rule with cubic cost in the length of a list.
func expensiveCRD() *apiextensionsv1.CustomResourceDefinition {
	words := apiextensionsv1.JSONSchemaProps{Type: "array", Items: &apiextensionsv1.JSONSchemaPropsOrArray{Schema: &apiextensionsv1.JSONSchemaProps{Type: "string"}}}
	crd := &apiextensionsv1.CustomResourceDefinition{}
	crd.Spec.Group, crd.Spec.Names.Kind = "example.com", "Thing"
	crd.Spec.Versions = []apiextensionsv1.CustomResourceDefinitionVersion{{Name: "v1", Schema: &apiextensionsv1.CustomResourceValidation{
		OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object", Properties: map[string]apiextensionsv1.JSONSchemaProps{"spec": {
			Type: "object", Properties: map[string]apiextensionsv1.JSONSchemaProps{"words": words},
			XValidations: apiextensionsv1.ValidationRules{{
				Rule: "self.words.all(a, self.words.all(b, self.words.all(c, a != b || b != c || a == 'same')))", Message: "there are two words",
			}},
		}}},
	}}}
	return crd
}

// The evaluation of a rule stops at the same cost as on an API server.
func TestRuleCostBudget(t *testing.T) {
	all, err := New([]*apiextensionsv1.CustomResourceDefinition{expensiveCRD()})
	if err != nil {
		t.Fatal(err)
	}
	for count, want := range map[int]string{3: "", 2000: "call cost exceeds limit"} {
		var words []any
		for range count {
			words = append(words, "same")
		}
		object := &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "example.com/v1", "kind": "Thing", "metadata": map[string]any{"name": "a"}, "spec": map[string]any{"words": words},
		}}
		err := all.Validate(nil, object, "")
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%d words: %v, want %q", count, err, want)
		}
	}
}
