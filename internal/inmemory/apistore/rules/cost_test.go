// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"maps"
	"slices"
	"testing"

	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	limits "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/environment"

	"github.com/slipway-project/slipway/deploy"
)

// maxRuleCost is the estimated cost above which an API server refuses a CRD.
const maxRuleCost = 10_000_000

// An API server estimates the cost of a rule for the longest values that the schema allows. Optional
// values without a maximum length count as very long.
func TestEstimatedRuleCost(t *testing.T) {
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	all, err := New(crds)
	if err != nil {
		t.Fatal(err)
	}
	for of, one := range all.kinds {
		checkRuleCost(t, of.Kind, one.structural, true)
	}
}

func checkRuleCost(t *testing.T, path string, schema *structuralschema.Structural, root bool) {
	t.Helper()
	if len(schema.XValidations) > 0 {
		compiled, err := cel.Compile(schema, model.SchemaDeclType(schema, root), limits.PerCallLimit, environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion()), cel.NewExpressionsEnvLoader())
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		for i, rule := range compiled {
			if rule.Error != nil || rule.MaxCost > maxRuleCost {
				t.Errorf("%s: %s costs up to %d (%v)", path, schema.XValidations[i].Rule, rule.MaxCost, rule.Error)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
		property := schema.Properties[name]
		checkRuleCost(t, path+"."+name, &property, false)
	}
	if schema.Items != nil {
		checkRuleCost(t, path+"[]", schema.Items, false)
	}
	if schema.AdditionalProperties != nil && schema.AdditionalProperties.Structural != nil {
		checkRuleCost(t, path+"{}", schema.AdditionalProperties.Structural, false)
	}
}
