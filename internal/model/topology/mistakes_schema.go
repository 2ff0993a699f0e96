// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	limits "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/environment"
)

// findMistakes compiles all rules and checks the defaults of fields, which a value reaches only if it has their parents.
func (s *schema) findMistakes(written *apiextensions.JSONSchemaProps) []string {
	var found []string
	structural, err := structuralschema.NewStructural(written) // with the expressions of messages
	if err != nil {
		return nil
	}
	base := environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion())
	budget, affordable := newSchemaBudget(), true
	visitor := structuralschema.Visitor{Structural: func(part *structuralschema.Structural) bool {
		for _, mistake := range keywordMistakes(part) {
			found = append(found, "variable "+s.name+": "+mistake)
		}
		affordable = affordable && s.weights.chargeAnywhere(part.Default.Object, &budget)
		if len(part.XValidations) == 0 {
			return false
		}
		results, err := cel.Compile(part, model.SchemaDeclType(part, false), limits.PerCallLimit, base, cel.StoredExpressionsEnvLoader())
		if err != nil {
			found = append(found, fmt.Sprintf("variable %s: its rules are invalid: %v", s.name, err))
		}
		for i, result := range results {
			if invalid := cmp.Or(result.Error, result.MessageExpressionError); invalid != nil {
				cause, _, _ := strings.Cut(invalid.Detail, "\n")
				found = append(found, fmt.Sprintf("variable %s: rule %q: %s", s.name, part.XValidations[i].Rule, cause))
			}
		}
		return false
	}}
	visitor.Visit(structural)
	if len(found) == 0 && affordable {
		errs, _ := defaulting.ValidateDefaults(context.Background(), nil, s.structural, false, true) // resolve reports a schema that cannot validate
		for _, err := range errs {
			found = append(found, fmt.Sprintf("variable %s: %s violates its schema", s.name, err.Field))
		}
	}
	if affordable && !s.acceptsOwnValues(written, &budget) {
		found = append(found, fmt.Sprintf("variable %s: an example or a value of enum violates its schema", s.name))
	}
	return slices.Compact(slices.Sorted(slices.Values(found)))
}

// keywordMistakes returns what the API server would refuse in one part of a CRD's schema.
func keywordMistakes(part *structuralschema.Structural) (found []string) {
	if types := []string{"array", "boolean", "integer", "number", "object", "string"}; part.Type != "" && !slices.Contains(types, part.Type) {
		found = append(found, fmt.Sprintf("there is no type %q: use one of %s", part.Type, strings.Join(types, ", ")))
	}
	if len(part.Properties) > 0 && part.AdditionalProperties != nil {
		found = append(found, "properties and additionalProperties exclude each other: remove one")
	}
	for _, rule := range part.XValidations {
		if _, _, err := cel.ValidFieldPath(rule.FieldPath, part); err != nil {
			found = append(found, fmt.Sprintf("rule %q: fieldPath %s names no field of the schema", rule.Rule, rule.FieldPath))
		}
	}
	return found
}

// acceptsOwnValues validates the examples and enums in and below a schema, as far as the budget reaches.
func (s *schema) acceptsOwnValues(part *apiextensions.JSONSchemaProps, budget *schemaBudget) bool {
	values := slices.Clone(part.Enum)
	if part.Example != nil {
		values = append(values, *part.Example)
	}
	if len(values) > 0 {
		validator, _, err := validation.NewSchemaValidator(part)
		if err == nil && slices.ContainsFunc(values, func(value apiextensions.JSON) bool {
			budget.steps -= len(values) * valueSteps
			return s.weights.chargeAnywhere(value, budget) && !validator.Validate(value).IsValid()
		}) {
			return false
		}
	}
	children := slices.Collect(maps.Values(part.Properties))
	if part.Items != nil && part.Items.Schema != nil {
		children = append(children, *part.Items.Schema)
	}
	if part.AdditionalProperties != nil && part.AdditionalProperties.Schema != nil {
		children = append(children, *part.AdditionalProperties.Schema)
	}
	return !slices.ContainsFunc(children, func(child apiextensions.JSONSchemaProps) bool { return !s.acceptsOwnValues(&child, budget) })
}
