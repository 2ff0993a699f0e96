// SPDX-License-Identifier: Apache-2.0

package components

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/drone/envsubst/v2"
	"github.com/drone/envsubst/v2/parse"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
)

// maxVariables bounds the depth of the parser's recursion. Providers use fewer than a hundred.
const maxVariables = 10_000

// spacedVariable is an older syntax that clusterctl still accepts.
var spacedVariable = regexp.MustCompile(`\$\{\s*(\w+)\s*\}`)

// substitute fills in variables by clusterctl's rules: each needs a value, unless it has a default somewhere.
func substitute(text string, lookup func(string) (string, bool)) (string, error) {
	text, optional, err := parseVariables(text)
	if err != nil {
		return "", err
	}
	var missing []string
	for _, name := range slices.Sorted(maps.Keys(optional)) {
		if _, found := lookup(name); !found && !optional[name] {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		return "", fmt.Errorf("these variables have no value: %s; export them as the provider's documentation describes", strings.Join(missing, ", "))
	}
	return evaluate(text, lookup)
}

// parseVariables returns a text in the syntax of evaluate, and its variables, with true for the ones that need no value.
func parseVariables(text string) (string, map[string]bool, error) {
	if strings.Count(text, "${") > maxVariables {
		return "", nil, fmt.Errorf("the text has more than %d variables", maxVariables)
	}
	text = spacedVariable.ReplaceAllString(text, "$${$1}")
	tree, err := parse.Parse(text)
	if err != nil {
		return "", nil, fmt.Errorf("a variable is malformed (%w); write $$ for a literal $", err)
	}
	optional, inDefaults := map[string]bool{}, map[string]bool{}
	findVariables(tree.Root, optional, inDefaults)
	maps.Copy(inDefaults, optional)
	return text, inDefaults, nil
}

func evaluate(text string, lookup func(string) (string, bool)) (result string, err error) {
	// The library panics on some offsets of substrings.
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("a variable is malformed: %v", problem)
		}
	}()
	size := len(text)
	result, err = envsubst.Eval(text, func(name string) string {
		value, _ := lookup(name)
		size += len(value)
		if size > manifest.MaxBytes {
			return ""
		}
		return value
	})
	if size > manifest.MaxBytes {
		return "", fmt.Errorf("with its variables the text is larger than %d MiB", manifest.MaxBytes>>20)
	}
	return result, err
}

// findVariables lists the variables within defaults apart, because clusterctl requires no value for them.
func findVariables(node parse.Node, optional, inDefaults map[string]bool) {
	switch node := node.(type) {
	case *parse.ListNode:
		for _, inner := range node.Nodes {
			findVariables(inner, optional, inDefaults)
		}
	case *parse.FuncNode:
		hasDefault := len(node.Args) > 0 || slices.Contains([]string{":=", ":-", "=", "-"}, node.Name)
		optional[node.Param] = optional[node.Param] || hasDefault
		for _, argument := range node.Args {
			nested := map[string]bool{}
			findVariables(argument, nested, inDefaults)
			for name := range nested {
				inDefaults[name] = true
			}
		}
	}
}
