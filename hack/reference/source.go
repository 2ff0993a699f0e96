// SPDX-License-Identifier: Apache-2.0

package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"strconv"
	"strings"
)

// source is the syntax of the product's Go code. Without types it loads in a fraction of a second, and includes the
// modules that the program does not import, such as the agent of the Pod network.
type source struct {
	set   *token.FileSet
	files []*ast.File
	// constants are the declared texts, in the order of the files.
	constants []constant
}

type constant struct {
	identifier, value string
	spec              *ast.ValueSpec
	// comment starts with the identifier; group is a comment that it shares with its neighbors.
	comment, group string
}

func readSource(root fs.FS) (*source, error) {
	s := &source{set: token.NewFileSet()}
	for _, folder := range []string{"api", "cmd", "deploy", "internal"} {
		err := fs.WalkDir(root, folder, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.Name() == "testdata":
				return fs.SkipDir
			case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
				return nil
			}
			text, err := fs.ReadFile(root, path)
			if err != nil {
				return err
			}
			return s.add(path, string(text))
		})
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (s *source) add(path, text string) error {
	file, err := parser.ParseFile(s.set, path, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	s.files = append(s.files, file)
	for node := range ast.Preorder(file) {
		if block, ok := node.(*ast.GenDecl); ok && block.Tok == token.CONST {
			s.addConstants(block)
		}
	}
	return nil
}

func (s *source) addConstants(block *ast.GenDecl) {
	var group string
	lastLine := 0
	for _, spec := range block.Specs {
		spec := spec.(*ast.ValueSpec)
		if s.set.Position(spec.Pos()).Line > lastLine+1 {
			group = block.Doc.Text()
		}
		lastLine = s.set.Position(spec.End()).Line
		comment := spec.Doc.Text()
		switch name := spec.Names[0].Name; {
		case strings.HasPrefix(group, name):
			comment, group = group, ""
		case comment != "" && !strings.HasPrefix(comment, name): // it is about the lines that follow
			comment, group = "", comment
		}
		for i, value := range spec.Values {
			if text := literal(value); text != "" {
				s.constants = append(s.constants, constant{spec.Names[i].Name, text, spec, comment, group})
			}
		}
	}
}

func (s *source) fileOf(node ast.Node) string { return s.set.File(node.Pos()).Name() }

// literal returns the text of a string literal, and nothing for other nodes.
func literal(node ast.Node) string {
	if basic, ok := node.(*ast.BasicLit); ok && basic.Kind == token.STRING {
		text, _ := strconv.Unquote(basic.Value) // the parser has accepted it
		return text
	}
	return ""
}

// lastName returns the name of an identifier, field, function or type without its package and type arguments.
func lastName(node ast.Node) string {
	switch node := node.(type) {
	case *ast.Ident:
		return node.Name
	case *ast.SelectorExpr:
		return node.Sel.Name
	case *ast.IndexExpr:
		return lastName(node.X)
	}
	return ""
}

// keyed returns the value of a field in a composite literal, or nil.
func keyed(composite *ast.CompositeLit, key string) ast.Expr {
	for _, element := range composite.Elts {
		if pair, ok := element.(*ast.KeyValueExpr); ok && lastName(pair.Key) == key {
			return pair.Value
		}
	}
	return nil
}
