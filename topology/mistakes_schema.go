// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"context"
	"fmt"
	"slices"
	"strings"

	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	limits "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/environment"
)

// findMistakes compiles all rules and checks the defaults of fields, which a value reaches only if it has their parents.
func (s *schema) findMistakes() []string {
	var found []string
	base := environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion())
	budget, affordable := newSchemaBudget(), true
	visitor := structuralschema.Visitor{Structural: func(part *structuralschema.Structural) bool {
		if affordable = affordable && s.weights.chargeAnywhere(part.Default.Object, &budget); len(part.XValidations) == 0 {
			return false
		}
		results, err := cel.Compile(part, model.SchemaDeclType(part, false), limits.PerCallLimit, base, cel.StoredExpressionsEnvLoader())
		if err != nil {
			found = append(found, fmt.Sprintf("variable %s: its rules are invalid: %v", s.name, err))
		}
		for i, result := range results {
			if result.Error != nil {
				cause, _, _ := strings.Cut(result.Error.Detail, "\n")
				found = append(found, fmt.Sprintf("variable %s: rule %q: %s", s.name, part.XValidations[i].Rule, cause))
			}
		}
		return false
	}}
	visitor.Visit(s.structural)
	if len(found) == 0 && affordable {
		errs, _ := defaulting.ValidateDefaults(context.Background(), nil, s.structural, false, true) // resolve reports a schema that cannot validate
		for _, err := range errs {
			found = append(found, fmt.Sprintf("variable %s: %s violates its schema", s.name, err.Field))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(found)))
}
