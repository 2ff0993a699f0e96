// SPDX-License-Identifier: Apache-2.0

// Command crosscheck finds the errors that the compiler would report in our code for other systems. It takes seconds instead of
// minutes, because it generates no code and skips the function bodies of dependencies.
//
//	go run ./hack/crosscheck darwin/arm64,windows/amd64 ./cmd/slipway
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: crosscheck SYSTEM/ARCHITECTURE,... PACKAGE...")
		os.Exit(2)
	}
	c, code := newChecker(), 0
	for target := range strings.SplitSeq(os.Args[1], ",") {
		if err := c.check(target, os.Args[2:]...); err != nil {
			fmt.Fprintf(os.Stderr, "%s:\n%v\n", target, err)
			code = 1
		}
	}
	os.Exit(code)
}

// checker parses each file once for all targets.
type checker struct {
	positions *token.FileSet
	files     map[string]*ast.File
}

func newChecker() checker { return checker{token.NewFileSet(), map[string]*ast.File{}} }

// listed is a package in the output of go list, and the importer of its dependencies.
type listed struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	Module          struct{ Main bool }

	checked map[string]*types.Package
}

func (l listed) Import(path string) (*types.Package, error) {
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	return l.checked[cmp.Or(l.ImportMap[path], path)], nil // go list prints dependencies first
}

func (c checker) check(target string, patterns ...string) error {
	system, architecture, _ := strings.Cut(target, "/")
	list := exec.Command("go", append([]string{"list", "-deps", "-json=ImportPath,Dir,GoFiles,ImportMap,Module"}, patterns...)...)
	list.Env, list.Stderr = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+architecture), os.Stderr
	output, err := list.Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	var problems []error
	checked := map[string]*types.Package{}
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); {
		one := listed{checked: checked}
		if err := decoder.Decode(&one); err != nil {
			return err
		}
		files, err := c.parse(one)
		if err != nil {
			return err
		}
		config := types.Config{
			Importer: one, IgnoreFuncBodies: !one.Module.Main, Sizes: types.SizesFor("gc", architecture),
			Error: func(err error) { problems = append(problems, err) },
		}
		checked[one.ImportPath], _ = config.Check(one.ImportPath, c.positions, files, nil)
	}
	return errors.Join(problems...)
}

func (c checker) parse(one listed) (files []*ast.File, err error) {
	for _, name := range one.GoFiles {
		path := filepath.Join(one.Dir, name)
		if c.files[path] == nil {
			if c.files[path], err = parser.ParseFile(c.positions, path, nil, parser.SkipObjectResolution); err != nil {
				return nil, err
			}
			for _, declaration := range c.files[path].Decls {
				if function, ok := declaration.(*ast.FuncDecl); ok && function.Body != nil && !one.Module.Main {
					function.Body.List = nil // saves most of the memory
				}
			}
		}
		files = append(files, c.files[path])
	}
	return files, nil
}
