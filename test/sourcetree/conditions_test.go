// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"
)

// TestConditionHeadsOnlyDeclare keeps statements such as "count++" or "x = y" out of the head of an if or a switch, where they
// read as a part of the test. A head may declare variables or assign an error.
func TestConditionHeadsOnlyDeclare(t *testing.T) {
	for _, path := range files(t, func(path string) bool {
		top, _, _ := strings.Cut(path, "/")
		return isGo(path) && !strings.HasSuffix(path, "_test.go") && slices.Contains([]string{"cmd", "internal", "deploy", "hack"}, top)
	}) {
		set, file := parse(t, path)
		if ast.IsGenerated(file) {
			continue
		}
		for _, statement := range packedHeads(file) {
			t.Errorf("%s:%d: the head of an if or a switch may only declare variables or assign an error; give this statement its own line",
				path, set.Position(statement.Pos()).Line)
		}
	}
}

func TestPackedHeadsAreFound(t *testing.T) {
	for code, want := range map[string]int{
		"if ok {}":                             0,
		"if x, ok := f(); ok {}":               0,
		"if err = f(); err != nil {}":          0,
		"if x, readErr = f(); x > 0 {}":        0,
		"switch x := f(); x {}":                0,
		"if x = f(); x > 0 {}":                 1,
		"if x, err = 1, f(); err != nil {}":    1,
		"if job.Err = f(); job.Failed() {}":    1,
		"if count++; count > 3 {}":             1,
		"if f(); ok {}":                        1,
		"if ok {} else if x = f(); x > 0 {}":   1,
		"switch x += 2; x {}":                  1,
		"switch x = f(); x.(type) {}":          1,
		"go func() { if x = f(); x > 0 {} }()": 1,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func _() {"+code+"}", parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(packedHeads(file)); got != want {
			t.Errorf("%s: found %d statements, want %d", code, got, want)
		}
	}
}

// packedHeads returns the statements before conditions that neither declare variables nor assign an error.
func packedHeads(file *ast.File) (found []ast.Stmt) {
	for node := range ast.Preorder(file) {
		var head ast.Stmt
		switch node := node.(type) {
		case *ast.IfStmt:
			head = node.Init
		case *ast.SwitchStmt:
			head = node.Init
		case *ast.TypeSwitchStmt:
			head = node.Init
		}
		if head != nil && !declaresOrAssignsError(head) {
			found = append(found, head)
		}
	}
	return found
}

// declaresOrAssignsError recognizes an error by its name: it is the last result of a single expression, and ends in err or Err.
func declaresOrAssignsError(statement ast.Stmt) bool {
	assignment, ok := statement.(*ast.AssignStmt)
	if !ok {
		return false
	}
	if assignment.Tok == token.DEFINE {
		return true
	}
	last, isVariable := assignment.Lhs[len(assignment.Lhs)-1].(*ast.Ident)
	return isVariable && len(assignment.Rhs) == 1 && strings.HasSuffix(strings.ToLower(last.Name), "err")
}
