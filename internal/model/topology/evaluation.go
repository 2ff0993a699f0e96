// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/templates"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// The limits of single templates would allow hours for a thousand patches and a thousand groups of workers. So all patches
// of one Cluster share a budget, in the steps of package templates.
const (
	// baseSteps is the budget of the smallest class, and maxSteps of the largest.
	baseSteps, maxSteps = 20_000_000, 100_000_000
	// Each use of a definition, an operation or a template adds this to the budget, which is several times its usual cost.
	stepsPerDefinition, stepsPerOperation, stepsPerTextByte = 10, 500, 5
	// maxMemory limits all patched templates of one Cluster together.
	maxMemory = 512 << 20
)

// evaluator evaluates the templates for one Cluster, and limits the work of its patches.
type evaluator struct {
	// cancel is closed when the result is no longer needed; may be nil.
	cancel               <-chan struct{}
	work, earned, memory int
	// earlierRules is true for rules 1 of RulesAnnotation.
	earlierRules bool
	// Groups of workers use the same templates, often with the same results.
	parsed  map[[2]string]*templates.Template
	decoded map[string]any
}

// addWork charges steps, after it has raised the budget by earned.
func (e *evaluator) addWork(steps, earned int) error {
	select {
	case <-e.cancel:
		return templates.ErrCanceled
	default:
	}
	e.work, e.earned = e.work+steps, e.earned+earned
	if budget := min(baseSteps+e.earned, maxSteps); e.work > budget {
		return fmt.Errorf("all patches for this Cluster together take more than %d steps: simplify them, or use fewer groups of workers", budget)
	}
	return nil
}

// addCopy charges for a value that a patched template will contain.
func (e *evaluator) addCopy(value any) error {
	bytes := memoryOf(value)
	e.memory += bytes
	if e.memory > maxMemory {
		return fmt.Errorf("the patched templates of this Cluster together need more than %d MiB: make them smaller, or use fewer groups of workers", maxMemory>>20)
	}
	return e.addWork(bytes/32, 0)
}

// addSelection charges for finding the patches of one template.
func (e *evaluator) addSelection(class *clusterv1.ClusterClass) error {
	definitions, names := 0, 0
	for i := range class.Spec.Patches {
		for j := range class.Spec.Patches[i].Definitions {
			match := &class.Spec.Patches[i].Definitions[j].Selector.MatchResources
			definitions++
			if match.MachineDeploymentClass != nil {
				names += len(match.MachineDeploymentClass.Names)
			}
			if match.MachinePoolClass != nil {
				names += len(match.MachinePoolClass.Names)
			}
		}
	}
	return e.addWork(3*definitions+names/4, stepsPerDefinition*definitions)
}

// memoryOf estimates the memory of a decoded JSON value.
func memoryOf(value any) int {
	bytes := 16
	switch typed := value.(type) {
	case string:
		bytes += len(typed)
	case []any:
		for _, item := range typed {
			bytes += memoryOf(item)
		}
	case map[string]any:
		bytes += 300
		for name, field := range typed {
			bytes += 32 + len(name) + memoryOf(field)
		}
	}
	return bytes
}

// evaluate evaluates a template. Its errors contain no values.
func (e *evaluator) evaluate(name, text string, values map[string]any) (string, error) {
	parsed := e.parsed[[2]string{name, text}]
	if parsed == nil {
		err := e.addWork(200+2*len(text), 0)
		if err != nil {
			return "", err
		}
		parse := templates.ParseGeneral
		if e.earlierRules {
			parse = templates.ParseGeneralExact
		}
		if parsed, err = parse(name, text); err != nil {
			return "", fmt.Errorf("parse %s: %w", name, err)
		}
		if e.parsed == nil {
			e.parsed = map[[2]string]*templates.Template{}
		}
		e.parsed[[2]string{name, text}] = parsed
	}
	result, err := parsed.ExecuteUntil(e.cancel, values)
	if err != nil {
		return "", fmt.Errorf("evaluate %s: %w", name, err)
	}
	return result, e.addWork(parsed.Work()+(len(text)+len(result))/64, stepsPerOperation+stepsPerTextByte*(len(text)+len(result)))
}

// decode returns the value in the output of a template. The caller must not change it.
func (e *evaluator) decode(text string) (any, error) {
	if value, known := e.decoded[text]; known {
		return value, nil
	}
	// Punctuation separates the nodes, which cost more than their text.
	steps := 100 + len(text)/2
	for _, separator := range []string{",", ":", "[", "{", "- "} {
		steps += 20 * strings.Count(text, separator)
	}
	expanded, err := expandedAliases(text)
	if err == nil {
		err = e.addWork(steps+expanded, 0)
	}
	if err != nil {
		return nil, err
	}
	value, err := parseValue(text)
	if err != nil {
		return nil, err
	}
	if e.decoded == nil {
		e.decoded = map[string]any{}
	}
	e.decoded[text] = value
	return value, nil
}

// expandedAliases returns the size of a YAML text that may have aliases, with which a few lines can describe gigabytes.
func expandedAliases(text string) (int, error) {
	if !strings.Contains(text, "&") || !strings.Contains(text, "*") {
		return 0, nil
	}
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return 0, invalidYAML(err)
	}
	size := 0
	for pending := []*yaml.Node{&document}; len(pending) > 0; {
		node := pending[len(pending)-1]
		pending = append(pending[:len(pending)-1], node.Content...)
		if node.Alias != nil {
			pending = append(pending, node.Alias)
		}
		size += 1 + len(node.Value) + 8*len(node.Content)
		if size > maxPatchedBytes {
			return 0, fmt.Errorf("the template returns YAML whose aliases expand to more than %d bytes", maxPatchedBytes)
		}
	}
	return size, nil
}

// invalidYAML keeps only the line of an error, whose text can quote values.
func invalidYAML(err error) error {
	where := ""
	if line := foreign.YAMLLine(err.Error()); line > 0 {
		where = fmt.Sprintf(" (line %d of its output)", line)
	}
	return fmt.Errorf("the template returns text that is not valid YAML%s: pass text from variables through quote or toJson", where)
}
