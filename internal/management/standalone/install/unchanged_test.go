// SPDX-License-Identifier: Apache-2.0

package install

import (
	"encoding/json"
	"slices"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/deploy"
)

func TestOnlyChangedCRDsAreApplied(t *testing.T) {
	type crd = apiextensionsv1.CustomResourceDefinition
	scheme, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	shipped, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	definitions, _, err := split(scheme, shipped)
	if err != nil {
		t.Fatal(err)
	}
	var unchanged []crd
	if text, err := json.Marshal(definitions); err != nil || json.Unmarshal(text, &unchanged) != nil {
		t.Fatalf("convert the CRDs: %v", err)
	}
	for i := range unchanged {
		apiextensionsv1.SetObjectDefaults_CustomResourceDefinition(&unchanged[i])
		unchanged[i].ManagedFields = []metav1.ManagedFieldsEntry{{Manager: FieldManager}}
		unchanged[i].Status.Conditions = []apiextensionsv1.CustomResourceDefinitionCondition{
			{Type: apiextensionsv1.Established, Status: apiextensionsv1.ConditionTrue},
		}
	}
	for name, change := range map[string]func(*crd){
		"":                nil,
		"missing":         func(c *crd) { c.Name = "other" },
		"schema":          func(c *crd) { delete(c.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties, "spec") },
		"conversion":      func(c *crd) { c.Spec.Conversion.Strategy = apiextensionsv1.WebhookConverter },
		"removed labels":  func(c *crd) { c.Labels = nil },
		"old annotation":  func(c *crd) { metav1.SetMetaDataAnnotation(&c.ObjectMeta, "old", "") },
		"other installer": func(c *crd) { c.ManagedFields[0].Manager = "helm" },
		"not established": func(c *crd) { c.Status.Conditions = nil },
	} {
		installed := slices.Clone(unchanged)
		installed[0] = *unchanged[0].DeepCopy()
		want := 0
		if change != nil {
			change(&installed[0])
			want = 1
		}
		if applied := withoutUnchanged(installed, slices.Clone(definitions)); len(applied) != want || want == 1 && applied[0].GetName() != shipped[0].Name {
			t.Errorf("change %q: %d CRDs are applied, want %d", name, len(applied), want)
		}
	}
}
