// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
	limits "k8s.io/apiserver/pkg/apis/cel"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// schema validates the values of one variable. It describes an object with the variable as its only field, so that
// variables of all types can have defaults, and errors start with the name of the variable.
type schema struct {
	name       string
	structural *structuralschema.Structural
	values     validation.SchemaValidator
	// rules is nil if there are none.
	rules   *cel.Validator
	weights *weights
	// comparesWithOld is true if a rule uses oldSelf.
	comparesWithOld bool
	// harmless is true if no valid value can be a secret.
	harmless bool
	// mistakes returns the defects of the schema that show only with some values.
	mistakes func() []string
}

// compiledSchemas keeps the schemas of the latest definitions, because all clusters of a class use the same and compiling
// rules takes milliseconds.
var compiledSchemas = struct {
	sync.Mutex
	byText map[string]func() (*schema, error)
}{byText: map[string]func() (*schema, error){}}

const maxCompiledSchemas = 2000

// schemaOf returns the compiled schema of a variable.
func schemaOf(variable clusterv1.ClusterClassVariable) (*schema, error) {
	if err := variable.Schema.DecodeError(); err != nil {
		return nil, err
	}
	text, err := json.Marshal(variable.Schema.OpenAPIV3Schema)
	if err != nil {
		return nil, err
	}
	key := variable.Name + " " + string(text)
	compiledSchemas.Lock()
	compile, known := compiledSchemas.byText[key]
	if !known {
		if len(compiledSchemas.byText) >= maxCompiledSchemas {
			clear(compiledSchemas.byText)
		}
		// It runs outside the lock, so that a large schema delays no other class.
		compile = sync.OnceValues(func() (*schema, error) { return compileSchema(variable.Name, text) })
		compiledSchemas.byText[key] = compile
	}
	compiledSchemas.Unlock()
	return compile()
}

func compileSchema(name string, text []byte) (*schema, error) {
	written := apiextensionsv1.JSONSchemaProps{}
	if err := json.Unmarshal(text, &written); err != nil {
		return nil, err
	}
	around := &apiextensionsv1.JSONSchemaProps{Type: "object", Properties: map[string]apiextensionsv1.JSONSchemaProps{name: written}}
	internal := &apiextensions.JSONSchemaProps{}
	if err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(around, internal, nil); err != nil {
		return nil, err
	}
	compiled := &schema{name: name, weights: weightsOf(internal)}
	if compiled.weights.instructions > maxPatternInstructions {
		return nil, errors.New("its regular expressions are too large: use fewer or smaller repetitions such as {1000}")
	}
	var err error
	if compiled.structural, err = structuralschema.NewStructural(internal); err != nil {
		return nil, err
	}
	if errs := structuralschema.ValidateStructural(nil, compiled.structural); len(errs) > 0 {
		return nil, errs.ToAggregate()
	}
	if compiled.values, _, err = validation.NewSchemaValidator(internal); err != nil {
		return nil, err
	}
	compiled.harmless = isHarmless(compiled.structural)
	compiled.mistakes = sync.OnceValue(func() []string { return compiled.findMistakes(internal) })
	visitor := structuralschema.Visitor{Structural: func(part *structuralschema.Structural) (changed bool) {
		part.XValidations = slices.Clone(part.XValidations) // they are those of the written schema
		for i := range part.XValidations {
			compiled.comparesWithOld = compiled.comparesWithOld || strings.Contains(part.XValidations[i].Rule, cel.OldScopedVarName)
			if !isHarmless(part) {
				part.XValidations[i].MessageExpression, changed = "", true // its result can contain the value
			}
		}
		return changed
	}}
	visitor.Visit(compiled.structural)
	compiled.rules = cel.NewValidator(compiled.structural, false, limits.PerCallLimit)
	return compiled, nil
}

// isHarmless reports whether a schema allows only booleans, numbers and texts that the class itself lists.
func isHarmless(s *structuralschema.Structural) bool {
	switch {
	case s == nil, s.XPreserveUnknownFields, s.XIntOrString, s.ValueValidation != nil && s.ValueValidation.Format == "password":
		return false
	case s.Type == "string":
		return s.ValueValidation != nil && len(s.ValueValidation.Enum) > 0
	case s.Type == "array":
		return isHarmless(s.Items)
	}
	for _, property := range s.Properties {
		if !isHarmless(&property) {
			return false
		}
	}
	return s.AdditionalProperties == nil
}

// resolve returns a copy of a value with its defaults; nil if there is none. old is its last valid value, or nil.
func (s *schema) resolve(given, old any, budget *schemaBudget) (any, error) {
	object := map[string]any{}
	if given != nil {
		object[s.name] = copyJSON(given)
	}
	if !s.weights.charge(object, budget) {
		return nil, fmt.Errorf("%s: %w", s.name, errTooMuchWork)
	}
	defaulting.Default(object, s.structural)
	if len(object) == 0 {
		return nil, nil
	}
	var problems []string
	for _, path := range pruning.PruneWithOptions(copyJSON(object), s.structural, false, structuralschema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true}) {
		problems = append(problems, path+": the schema has no such field")
	}
	errs := validation.ValidateCustomResource(nil, object, s.values)
	if s.rules != nil && len(errs)+len(problems) == 0 {
		var before any
		if old != nil && !reflect.DeepEqual(old, object[s.name]) {
			before = map[string]any{s.name: old}
		}
		errs, budget.rules = s.rules.Validate(context.Background(), nil, s.structural, object, before, budget.rules)
		if budget.rules < 0 {
			return nil, fmt.Errorf("%s: %w", s.name, errTooMuchWork)
		}
	}
	for _, err := range errs {
		problems = append(problems, s.describe(err, object))
	}
	if len(problems) > 0 {
		const most = 5
		return nil, errors.New(plan.JoinFirst(problems, most, "; "))
	}
	return object[s.name], nil
}

// describe names the field of an error and the violated rule. It shows the value only if that is a number where the schema
// expects one.
func (s *schema) describe(err *field.Error, object map[string]any) string {
	detail := cmp.Or(foreign.SchemaViolation(err.Field, err.Detail), err.Type.String())
	if value, missing := variableAt(object, err.Field); missing == nil && isNumberAt(s.structural, err.Field) {
		switch value.(type) {
		case int64, float64:
			return fmt.Sprintf("%s = %v: %s", err.Field, value, detail)
		}
	}
	return err.Field + ": " + detail
}

// isNumberAt reports whether a schema expects a harmless number at a path such as ports[0].number.
func isNumberAt(s *structuralschema.Structural, path string) bool {
	for _, name := range strings.FieldsFunc(path, func(r rune) bool { return r == '.' || r == '[' }) {
		if property, exists := s.Properties[name]; exists {
			s = &property
		} else {
			s = s.Items
		}
		if s == nil {
			return false
		}
	}
	return (s.Type == "integer" || s.Type == "number") && isHarmless(s)
}

// SchemaErrors returns the variables of a class whose schemas are invalid.
func SchemaErrors(class *clusterv1.ClusterClass) []error {
	var errs []error
	seen, budget := map[string]bool{}, newSchemaBudget()
	for i := range class.Spec.Variables {
		variable := class.Spec.Variables[i]
		switch {
		case seen[variable.Name]:
			errs = append(errs, fmt.Errorf("variable %s is defined twice: remove one definition", variable.Name))
			continue
		case variable.Name == builtinName:
			errs = append(errs, fmt.Errorf("variable %s: the name is reserved for values that describe the cluster: choose another one", variable.Name))
			continue
		}
		seen[variable.Name] = true
		compiled, err := schemaOf(variable)
		if err != nil {
			errs = append(errs, fmt.Errorf("the schema of variable %s is invalid: %w", variable.Name, err))
			continue
		}
		if _, err := compiled.resolve(nil, nil, &budget); errors.Is(err, errTooMuchWork) {
			return append(errs, fmt.Errorf("the default of variable %w", err))
		} else if err != nil {
			errs = append(errs, fmt.Errorf("the default of variable %s violates its schema: %w", variable.Name, err))
		}
	}
	return errs
}
