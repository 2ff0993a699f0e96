// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// tree is a checkout.
type tree struct {
	root string
	// files excludes ignored ones.
	files []string
	// modules maps the paths of Go modules to their folders.
	modules map[string]string
	// tests are the functions Test... and Fuzz..., as "folder name".
	tests []string
}

var (
	moduleLine = regexp.MustCompile(`(?m)^module (\S+)`)
	testName   = regexp.MustCompile(`^(Test|Fuzz)($|[^a-z])`)
)

// git returns the output of a command without its last line break.
func git(folder string, arguments ...string) (string, error) {
	var problems strings.Builder
	command := exec.Command("git", arguments...)
	command.Dir, command.Stderr = folder, &problems
	output, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", strings.Join(arguments, " "), err, strings.TrimSpace(problems.String()))
	}
	return strings.TrimSuffix(string(output), "\n"), nil
}

func readTree(root string) (*tree, error) {
	list, err := git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	t := &tree{root: root, files: strings.FieldsFunc(list, func(r rune) bool { return r == 0 }), modules: map[string]string{}}
	for _, file := range t.files {
		if strings.Contains(file, "testdata/") || path.Base(file) != "go.mod" && !strings.HasSuffix(file, "_test.go") {
			continue
		}
		text, err := t.read(file)
		if err != nil {
			return nil, err
		}
		if path.Base(file) != "go.mod" {
			t.addTests(file, text)
		} else if match := moduleLine.FindSubmatch(text); match != nil {
			t.modules[string(match[1])] = path.Dir(file)
		}
	}
	return t, nil
}

func (t *tree) addTests(file string, text []byte) {
	source, _ := parser.ParseFile(token.NewFileSet(), file, text, parser.SkipObjectResolution) // the compiler reports errors
	for _, declaration := range source.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv == nil && testName.MatchString(f.Name.Name) && f.Name.Name != "TestMain" {
			t.tests = append(t.tests, path.Dir(file)+" "+f.Name.Name)
		}
	}
}

// read returns the target of a link, and nothing for a deleted file, which Git lists until the commit.
func (t *tree) read(file string) ([]byte, error) {
	if target, err := os.Readlink(filepath.Join(t.root, file)); err == nil {
		return []byte(target), nil
	}
	text, err := os.ReadFile(filepath.Join(t.root, file))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// folder returns the folder of a Go package.
func (t *tree) folder(importPath string) string {
	for module := importPath; module != "."; module = path.Dir(module) {
		if folder, found := t.modules[module]; found {
			return path.Join(folder, strings.TrimPrefix(importPath, module))
		}
	}
	return importPath
}

// commit returns the last commit, or nothing if the files that hash covers differ from it.
func (t *tree) commit(markdown bool) string {
	arguments := []string{"status", "--porcelain", "--untracked-files=all", "--", ".", ":!" + tableFile, ":!" + pageFile}
	if !markdown {
		arguments = append(arguments, ":!*.md")
	}
	if changes, err := git(t.root, arguments...); err != nil || changes != "" {
		return ""
	}
	commit, _ := git(t.root, "rev-parse", "--short=12", "HEAD") // a new repository has none
	return commit
}

// hash identifies the contents. Neither a recorded pass nor, without markdown, a corrected page repeats hours of tests.
func (t *tree) hash(markdown bool) (string, error) {
	var sum [sha256.Size]byte
	for _, file := range t.files {
		text, err := t.read(file)
		if err != nil {
			return "", err
		}
		if text == nil || !markdown && strings.HasSuffix(file, ".md") || file == tableFile || file == pageFile {
			continue
		}
		// The order of the files changes with git add.
		for i, b := range sha256.Sum256(append([]byte(file+"\x00"), text...)) {
			sum[i] ^= b
		}
	}
	return fmt.Sprintf("%x", sum[:8]), nil
}
