// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"testing"
)

var deleting = regexp.MustCompile(`^(plan\.Delete|\w+\.(Delete|Remove|Clean|Wipe|Discard)\w*)$`)

// TestDeletingActionsDeclareTheirLoss reads the source, so that it also finds an action that no other test reaches.
func TestDeletingActionsDeclareTheirLoss(t *testing.T) {
	checked := 0
	for _, path := range decidingFiles(t) {
		set, file := parse(t, path)
		text := read(t, path)
		ast.PreorderStack(file, nil, func(node ast.Node, parents []ast.Node) bool {
			literal, ok := node.(*ast.CompositeLit)
			if !ok || literal.Type == nil || len(literal.Elts) == 0 || !deleting.MatchString(types.ExprString(literal.Type)) {
				return true
			}
			for _, parent := range slices.Backward(parents) {
				if _, isStatement := parent.(ast.Stmt); isStatement {
					statement := text[set.Position(parent.Pos()).Offset:set.Position(parent.End()).Offset]
					if checked++; !declares.MatchString(statement) {
						t.Errorf("%s: the action must declare its loss with Takes or Taking", set.Position(literal.Pos()))
					}
					break
				}
			}
			return true
		})
	}
	if checked < 40 {
		t.Errorf("only %d deleting actions were found", checked)
	}
}

// A comparison with the last failure is no action.
var declares = regexp.MustCompile(`\bTakes:|\.Taking\(|Failure\.Of\(`)
