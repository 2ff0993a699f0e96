// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"strings"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Stores of one process may have different schemas for a kind.
func TestEachStoreUsesItsSchema(t *testing.T) {
	kind := schema.GroupVersionKind{Group: "example.org", Version: "v1", Kind: "Example"}
	for want, size := range map[string]apiextensionsv1.JSONSchemaProps{
		"small":                                  {Type: "string", Default: &apiextensionsv1.JSON{Raw: []byte(`"small"`)}},
		"large":                                  {Type: "string", Default: &apiextensionsv1.JSON{Raw: []byte(`"large"`)}},
		"read the schema of Example.example.org": {Type: "unknown"},
	} {
		root := &apiextensionsv1.JSONSchemaProps{Type: "object", Properties: map[string]apiextensionsv1.JSONSchemaProps{"size": size}}
		s, err := New("", runtime.NewScheme(), time.Now, []*apiextensionsv1.CustomResourceDefinition{{Spec: apiextensionsv1.CustomResourceDefinitionSpec{
			Group: kind.Group, Names: apiextensionsv1.CustomResourceDefinitionNames{Kind: kind.Kind},
			Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{Name: kind.Version, Schema: &apiextensionsv1.CustomResourceValidation{OpenAPIV3Schema: root}}},
		}}})
		if err != nil {
			t.Fatal(err)
		}
		applied, err := s.ApplyObject(newObject(kind, &metav1.ObjectMeta{Name: "a"}), "a", false, "")
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && applied.Object["size"] != want {
			t.Errorf("got %v and %v, want %s", applied, err, want)
		}
	}
}
