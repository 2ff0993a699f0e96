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
	if strings.Count(text, "${") > maxVariables {
		return "", fmt.Errorf("the text has more than %d variables", maxVariables)
	}
	text = spacedVariable.ReplaceAllString(text, "$${$1}")
	tree, err := parse.Parse(text)
	if err != nil {
		return "", fmt.Errorf("a variable is malformed (%w); write $$ for a literal $", err)
	}
	optional := map[string]bool{}
	findVariables(tree.Root, optional)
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
		if size += len(value); size > manifest.MaxBytes {
			return ""
		}
		return value
	})
	if size > manifest.MaxBytes {
		return "", fmt.Errorf("with its variables the text is larger than %d MiB", manifest.MaxBytes>>20)
	}
	return result, err
}

func findVariables(node parse.Node, optional map[string]bool) {
	switch node := node.(type) {
	case *parse.ListNode:
		for _, inner := range node.Nodes {
			findVariables(inner, optional)
		}
	case *parse.FuncNode:
		hasDefault := len(node.Args) > 0 || slices.Contains([]string{":=", ":-", "=", "-"}, node.Name)
		optional[node.Param] = optional[node.Param] || hasDefault
	}
}
