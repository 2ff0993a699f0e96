// SPDX-License-Identifier: Apache-2.0

package main

import (
	"go/ast"
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	// reporting matches the folders whose reasons reach objects.
	reporting = regexp.MustCompile(`^internal/(controllers|engine|model|providers)\b`)
	// foreign matches the folders among them with the reasons of v1beta1 and of Kubernetes.
	foreign = regexp.MustCompile(`/(model/objects/conversion|memory/clusters)$`)
)

// findReasons returns the reasons by folder. Most have no constant, so it takes the CamelCase literals that are given to a
// parameter, field, variable or result with "reason" in its name.
func findReasons(s *source) map[string]map[string]bool {
	slots := reasonSlots(s)
	found := map[string]map[string]bool{}
	for _, file := range s.files {
		folder := path.Dir(s.fileOf(file))
		if !reporting.MatchString(folder) || foreign.MatchString(folder) {
			continue
		}
		if found[folder] == nil {
			found[folder] = map[string]bool{}
		}
		for node := range ast.Preorder(file) {
			for _, value := range slots.given(node) {
				ast.Inspect(value, func(part ast.Node) bool {
					if camelCase.MatchString(literal(part)) {
						found[folder][literal(part)] = true
					}
					_, joined := part.(*ast.BinaryExpr) // its parts, such as "Not", are no reasons
					return !joined
				})
			}
		}
	}
	return found
}

func isReason(node ast.Node) bool { return strings.Contains(strings.ToLower(lastName(node)), "reason") }

// slots contains the positions of reasons among the parameters of functions and the fields of types, by their names.
type slots map[string][]int

func reasonSlots(s *source) slots {
	all := slots{}
	for _, file := range s.files {
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.FuncDecl:
				all[node.Name.Name] = append(all[node.Name.Name], positions(node.Type.Params)...)
			case *ast.TypeSpec:
				if fields, ok := node.Type.(*ast.StructType); ok {
					all[node.Name.Name] = append(all[node.Name.Name], positions(fields.Fields)...)
				}
			case *ast.AssignStmt:
				if function, ok := node.Rhs[0].(*ast.FuncLit); ok {
					all[lastName(node.Lhs[0])] = append(all[lastName(node.Lhs[0])], positions(function.Type.Params)...)
				}
			}
		}
	}
	delete(all, "")
	return all
}

func positions(list *ast.FieldList) []int {
	if list == nil {
		return nil
	}
	var found []int
	position := 0
	for _, field := range list.List {
		for i, name := range field.Names {
			if isReason(name) {
				found = append(found, position+i)
			}
		}
		position += max(1, len(field.Names))
	}
	return found
}

// given returns the expressions that a node uses as reasons.
func (s slots) given(node ast.Node) []ast.Expr {
	var values []ast.Expr
	take := func(from []ast.Expr, at ...int) {
		for i, value := range from {
			if _, keyed := value.(*ast.KeyValueExpr); !keyed && slices.Contains(at, i) {
				values = append(values, value)
			}
		}
	}
	switch node := node.(type) {
	case *ast.CallExpr:
		take(node.Args, s[lastName(node.Fun)]...)
	case *ast.CompositeLit:
		take(node.Elts, s[lastName(node.Type)]...)
		if list, ok := node.Type.(*ast.ArrayType); ok { // its elements do not repeat their type
			at := s[lastName(list.Elt)]
			if fields, ok := list.Elt.(*ast.StructType); ok {
				at = positions(fields.Fields)
			}
			for _, element := range node.Elts {
				if row, ok := element.(*ast.CompositeLit); ok {
					take(row.Elts, at...)
				}
			}
		}
	case *ast.KeyValueExpr:
		if isReason(node.Key) {
			values = append(values, node.Value)
		}
	case *ast.AssignStmt:
		take(node.Rhs, reasonsAmong(node.Lhs)...)
	case *ast.ValueSpec:
		take(node.Values, reasonsAmong(node.Names)...)
	case *ast.FuncDecl:
		at := positions(node.Type.Results)
		if len(at) == 0 && isReason(node.Name) {
			at = []int{0}
		}
		for inner := range ast.Preorder(node) {
			if statement, ok := inner.(*ast.ReturnStmt); ok {
				take(statement.Results, at...)
			}
		}
	}
	return values
}

func reasonsAmong[Node ast.Node](names []Node) []int {
	var found []int
	for i, name := range names {
		if isReason(name) {
			found = append(found, i)
		}
	}
	return found
}
