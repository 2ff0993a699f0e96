// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	limits "k8s.io/apiserver/pkg/apis/cel"
)

const (
	// maxSchemaSteps limits the validation of all variables of a Cluster. A step is one instruction of a regular expression for
	// one byte, so this is about a second.
	maxSchemaSteps = 100_000_000
	// maxDefaultedBytes is more than an API server stores in a Cluster.
	maxDefaultedBytes = 4 << 20
	// maxPatternInstructions limits the memory for the regular expressions of one variable.
	maxPatternInstructions = 200_000
	// valueSteps is the cost of checking one value against one schema.
	valueSteps = 200
)

var errTooMuchWork = errors.New("checking the variables takes too long, or their defaults are too large: use smaller values, or simpler patterns and rules")

// schemaBudget is the work that is left for the variables of one Cluster. rules is in the units of CEL.
type schemaBudget struct {
	steps, defaultedBytes int
	rules                 int64
}

func newSchemaBudget() schemaBudget {
	return schemaBudget{steps: maxSchemaSteps, defaultedBytes: maxDefaultedBytes, rules: limits.RuntimeCELCostBudget}
}

// weights describe the cost of a schema. The libraries that add defaults and validate have no limits of their own: a default
// for the items of a list multiplies its size, and a pattern takes its own size for each byte.
type weights struct {
	// perByte is for patterns and enums; instructions is the size of all patterns in and below this schema.
	perByte, instructions int
	uniqueItems           bool
	defaultValue          any
	properties            map[string]*weights
	// children is for items and additional properties; also is for allOf, anyOf, oneOf and not.
	children *weights
	also     []*weights
}

func weightsOf(s *apiextensions.JSONSchemaProps) *weights {
	w := &weights{uniqueItems: s.UniqueItems, properties: map[string]*weights{}}
	if pattern, err := syntax.Parse(s.Pattern, syntax.Perl); err == nil && s.Pattern != "" {
		w.instructions = patternSize(pattern)
	}
	w.perByte = w.instructions + len(s.Enum)
	for _, rule := range s.XValidations {
		w.perByte += rulePatternSize(rule.Rule)
	}
	if s.Default != nil {
		w.defaultValue = *s.Default
	}
	below := func(child *apiextensions.JSONSchemaProps) *weights {
		inner := weightsOf(child)
		w.instructions += inner.instructions
		return inner
	}
	for name, property := range s.Properties {
		w.properties[name] = below(&property)
	}
	if s.Items != nil && s.Items.Schema != nil {
		w.children = below(s.Items.Schema)
	} else if s.AdditionalProperties != nil && s.AdditionalProperties.Schema != nil {
		w.children = below(s.AdditionalProperties.Schema)
	}
	for _, other := range slices.Concat(s.AllOf, s.AnyOf, s.OneOf) {
		w.also = append(w.also, below(&other))
	}
	if s.Not != nil {
		w.also = append(w.also, below(s.Not))
	}
	return w
}

// patternSize estimates the instructions of a regular expression without expanding its repetitions.
func patternSize(pattern *syntax.Regexp) int {
	size := 1
	if pattern.Op == syntax.OpLiteral {
		size = len(pattern.Rune)
	}
	for _, part := range pattern.Sub {
		size += patternSize(part)
	}
	return size * max(1, pattern.Min, pattern.Max)
}

var (
	patternCall = regexp.MustCompile(`\b(matches|find|findAll)\(`)
	repetition  = regexp.MustCompile(`(\d{1,4}),?\}`)
)

// rulePatternSize estimates the repetitions in the regular expressions of a rule, which CEL charges by their text only.
func rulePatternSize(rule string) (size int) {
	if !patternCall.MatchString(rule) {
		return 0
	}
	for _, match := range repetition.FindAllStringSubmatch(rule, -1) {
		count, _ := strconv.Atoi(match[1]) // digits
		size += 4 * count
	}
	return size
}

// charge takes the cost of defaulting and validating a value from a budget, and reports whether it is enough.
func (w *weights) charge(value any, budget *schemaBudget) bool {
	if w == nil {
		return true
	}
	if value == nil {
		value = w.defaultValue
		if value == nil {
			return true
		}
		budget.defaultedBytes -= sizeOf(value)
	}
	budget.steps -= valueSteps
	if w.perByte > 0 || w.uniqueItems {
		perByte := w.perByte
		if w.uniqueItems {
			items, _ := value.([]any)
			perByte += len(items)
		}
		budget.steps -= perByte * sizeOf(value)
	}
	if budget.steps < 0 || budget.defaultedBytes < 0 || slices.ContainsFunc(w.also, func(other *weights) bool { return !other.charge(value, budget) }) {
		return false
	}
	switch value := value.(type) {
	case []any:
		return !slices.ContainsFunc(value, func(item any) bool { return !w.children.charge(item, budget) })
	case map[string]any:
		budget.steps -= len(w.properties) * valueSteps
		for name, property := range w.properties {
			if !property.charge(value[name], budget) {
				return false
			}
		}
		for _, child := range value {
			if !w.children.charge(child, budget) {
				return false
			}
		}
	}
	return budget.steps >= 0
}

// chargeAnywhere charges for checking a value against any part of the schema.
func (w *weights) chargeAnywhere(value any, budget *schemaBudget) bool {
	if value != nil {
		budget.steps -= (valueSteps + w.instructions) * sizeOf(value)
	}
	return budget.steps >= 0
}
