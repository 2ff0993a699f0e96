// SPDX-License-Identifier: Apache-2.0

// Package sourcetree tests rules for the source tree that linters do not know: the layout in
// ARCHITECTURE.md, the direction of imports, the purity of plans, and plain wording. It also tests the
// scripts in a sandbox.
package sourcetree

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

const module = "github.com/slipway-project/slipway"

// root is the root of the repository.
const root = "../.."

// longest is the maximum number of lines of a function without a reason; the aim is 70.
const longest = 100

// files returns the paths below the root that match, except build output.
func files(t *testing.T, matches func(path string) bool) []string {
	t.Helper()
	var found []string
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if name := entry.Name(); path != root && (name == ".git" || name == ".cache" || name == "bin" || name == "node_modules") {
				return filepath.SkipDir
			}
			return nil
		}
		relative, err := filepath.Rel(root, path)
		if err == nil && entry.Type().IsRegular() && matches(relative) {
			found = append(found, filepath.ToSlash(relative))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(found) == 0 {
		t.Fatal("no file found: the test checks nothing")
	}
	return found
}

func containsAny(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

func isGo(path string) bool { return strings.HasSuffix(path, ".go") }

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Several tests read all Go files, so each is parsed once.
var (
	positions   = token.NewFileSet()
	parsedFiles = map[string]*ast.File{}
)

func parse(t *testing.T, path string) (*token.FileSet, *ast.File) {
	t.Helper()
	if parsedFiles[path] == nil {
		file, err := parser.ParseFile(positions, filepath.Join(root, path), nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		parsedFiles[path] = file
	}
	return positions, parsedFiles[path]
}

// layout returns the folders in the first column of the table under "Layout".
func layout(t *testing.T) []string {
	t.Helper()
	_, after, found := strings.Cut(read(t, "ARCHITECTURE.md"), "\n## Layout\n")
	if !found {
		t.Fatal("ARCHITECTURE.md has no section Layout")
	}
	section, _, _ := strings.Cut(after, "\n## ")
	var folders []string
	for line := range strings.Lines(section) {
		if !strings.HasPrefix(line, "| `") {
			continue
		}
		column, _, _ := strings.Cut(line[1:], "|")
		for _, quoted := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(column, -1) {
			folders = append(folders, strings.TrimSuffix(quoted[1], "/"))
		}
	}
	if len(folders) < 5 {
		t.Fatalf("the table under Layout lists only %v", folders)
	}
	return folders
}

// areaOf returns the first folder of a path below the root or internal.
func areaOf(path string) string {
	area, _, _ := strings.Cut(strings.TrimPrefix(path, "internal/"), "/")
	return area
}

func TestLayout(t *testing.T) {
	listed := map[string]bool{}
	for _, folder := range layout(t) {
		listed[areaOf(folder)] = true
		if info, err := os.Stat(filepath.Join(root, folder)); err != nil || !info.IsDir() {
			t.Errorf("ARCHITECTURE.md lists %s, which does not exist", folder)
		}
	}
	for _, file := range files(t, isGo) {
		switch top := areaOf(file); {
		case top == file:
			t.Errorf("%s: Go code does not belong in the root folder", file)
		case !listed[top]:
			t.Errorf("%s: folder %s is not in the layout of ARCHITECTURE.md", file, top)
			listed[top] = true
		}
	}
}

func TestPackageNamesAndDepth(t *testing.T) {
	vague := []string{"pkg", "util", "utils", "common", "helper", "helpers", "misc", "exp", "lib", "base", "shared"}
	for _, file := range files(t, isGo) {
		folders := strings.Split(strings.TrimPrefix(filepath.ToSlash(filepath.Dir(file)), "internal/"), "/")
		if len(folders) > 3 {
			t.Errorf("%s is %d folders deep; the maximum is three below the root or internal", file, len(folders))
		}
		for _, folder := range folders {
			if slices.Contains(vague, folder) {
				t.Errorf("%s: %q does not describe the purpose of the package", file, folder)
			}
		}
	}
}

var generatedLine = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

func generated(text string) bool {
	return strings.Contains(text, "DO NOT EDIT") && generatedLine.MatchString(text) // the first search is many times faster
}

func TestLicenceLine(t *testing.T) {
	const line = "SPDX-License-Identifier: Apache-2.0"
	for _, file := range files(t, isGo) {
		text := read(t, file)
		if strings.HasPrefix(text, "// "+line+"\n") || (generated(text) && strings.Contains(text, "// "+line+"\n")) {
			continue
		}
		t.Errorf("%s does not start with // %s", file, line)
	}
	for _, file := range files(t, func(path string) bool { return strings.HasSuffix(path, ".sh") && !strings.Contains(path, "testdata") }) {
		if !strings.Contains(read(t, file), "\n# "+line+"\n") {
			t.Errorf("%s lacks the line # %s", file, line)
		}
	}
}

func TestPackageComments(t *testing.T) {
	commented := map[string]bool{}
	for _, file := range files(t, isGo) {
		_, parsed := parse(t, file)
		folder := filepath.Dir(file)
		commented[folder] = commented[folder] || (parsed.Doc != nil && strings.TrimSpace(parsed.Doc.Text()) != "")
	}
	for folder, has := range commented {
		if !has {
			t.Errorf("%s: no file has a package comment that describes its responsibility", folder)
		}
	}
}

// TestFunctionsAreShort allows more than 100 lines only with a reason in the comment, in a line that
// starts with "sourcetree:long".
func TestFunctionsAreShort(t *testing.T) {
	for _, path := range files(t, func(path string) bool { return isGo(path) && !strings.HasSuffix(path, "_test.go") }) {
		if generated(read(t, path)) {
			continue
		}
		set, file := parse(t, path)
		for _, declaration := range file.Decls {
			function, ok := declaration.(*ast.FuncDecl)
			if !ok || function.Body == nil {
				continue
			}
			lines := set.Position(function.End()).Line - set.Position(function.Pos()).Line + 1
			if lines > longest && !excused(function.Doc) {
				t.Errorf("%s: %s has %d lines; the maximum without a reason is %d (//sourcetree:long <reason>)", path, function.Name.Name, lines, longest)
			}
		}
	}
}

func excused(doc *ast.CommentGroup) bool {
	if doc == nil {
		return false
	}
	return slices.ContainsFunc(doc.List, func(comment *ast.Comment) bool {
		reason, ok := strings.CutPrefix(comment.Text, "//sourcetree:long ")
		return ok && strings.TrimSpace(reason) != ""
	})
}

func TestDecisionsAreListed(t *testing.T) {
	index := read(t, "docs/adr/README.md")
	numbers := map[string]string{}
	for _, file := range files(t, func(path string) bool { return filepath.ToSlash(filepath.Dir(path)) == "docs/adr" }) {
		name := filepath.Base(file)
		if name == "README.md" {
			continue
		}
		if !strings.Contains(index, "("+name+")") {
			t.Errorf("docs/adr/README.md does not link %s", name)
		}
		number, _, _ := strings.Cut(name, "-")
		if other, taken := numbers[number]; taken {
			t.Errorf("%s and %s have the same number", other, name)
		}
		numbers[number] = name
	}
	for _, link := range regexp.MustCompile(`\]\(([^)#]+)\)`).FindAllStringSubmatch(index, -1) {
		if _, err := os.Stat(filepath.Join(root, "docs/adr", link[1])); err != nil {
			t.Errorf("docs/adr/README.md links %s, which does not exist", link[1])
		}
	}
}

// TestNoPathsOfThisMachine finds paths that exist on one machine only.
func TestNoPathsOfThisMachine(t *testing.T) {
	here, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	home, err := os.UserHomeDir()
	if err != nil {
		home = ""
	}
	places := placesOf(here, home)
	for _, file := range files(t, func(string) bool { return true }) {
		text := read(t, file)
		for number, line := range slices.Collect(strings.Lines(text)) {
			for _, place := range places {
				if names(line, place) {
					t.Errorf("%s:%d names %s", file, number+1, place)
				}
			}
		}
	}
}

// placesOf returns paths that identify this machine. Paths with one element, such as a checkout at
// /app, are too general.
func placesOf(here, home string) []string {
	places := []string{here, filepath.Join(filepath.Dir(here), "shared"), filepath.Join(filepath.Dir(here), ".library")}
	if len(home) > 1 {
		places = append(places, filepath.Join(home, ".cache"), filepath.Join(home, ".slipway"), filepath.Join(home, "go"))
	}
	return slices.DeleteFunc(places, func(place string) bool { return strings.Count(place, "/") < 2 })
}

// names reports whether a line contains the path with whole elements, not as a part of a longer name.
func names(line, place string) bool {
	inName := func(r rune) bool {
		return unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("_-.~$/}", r)
	}
	for at := 0; ; at++ {
		next := strings.Index(line[at:], place)
		if next < 0 {
			return false
		}
		at += next
		before, _ := utf8.DecodeLastRuneInString(line[:at])
		after, _ := utf8.DecodeRuneInString(line[at+len(place):])
		if (at == 0 || !inName(before)) && (after == '/' || !inName(after)) {
			return true
		}
	}
}

func TestPlacesOfThisMachine(t *testing.T) {
	if got := placesOf("/slipway", "/"); len(got) != 0 {
		t.Errorf("a checkout at /slipway returns the places %v", got)
	}
	places := placesOf("/src/checkout", "/home/me")
	for line, want := range map[string]bool{
		"see /src/checkout/README.md":         true,
		`Path: "/src/checkout"`:               true,
		"example.com/src/checkout/x":          false,
		"$HOME/src/checkout/x":                false,
		"/src/checkouts":                      false,
		"/src/checkouts and /src/checkout":    true,
		"/home/me/.slipway/kubeconfig":        true,
		"in /src/shared/design, as it says":   true,
		"the folder shared of /src/elsewhere": false,
	} {
		if got := slices.ContainsFunc(places, func(place string) bool { return names(line, place) }); got != want {
			t.Errorf("%q names a place on this machine: %t", line, got)
		}
	}
}

// TestNothingIsLeftForLater finds marks of unfinished work, which belongs in the documentation.
func TestNothingIsLeftForLater(t *testing.T) {
	words := []string{"TO" + "DO", "FIX" + "ME", "X" + "XX"}
	marks := regexp.MustCompile(`\b(` + strings.Join(words, "|") + `)\b`)
	for _, file := range files(t, func(name string) bool { return filepath.Base(name) != "go.sum" }) {
		text := read(t, file)
		if !containsAny(text, words) || !utf8.ValidString(text) {
			continue // archives may contain any three letters
		}
		for number, line := range slices.Collect(strings.Lines(text)) {
			if mark := marks.FindString(line); mark != "" {
				t.Errorf("%s:%d holds %s", file, number+1, mark)
			}
		}
	}
}

// TestDescriptionsHaveNoYet keeps promises out of kubectl explain, where they outlive the work that they announce.
func TestDescriptionsHaveNoYet(t *testing.T) {
	promise := regexp.MustCompile(`(no effect|not\s+(supported|implemented|used|read))\s+yet|not\s+yet\s+(supported|implemented|used|read)`)
	for _, file := range files(t, func(path string) bool { return strings.HasPrefix(path, "deploy/crds/") }) {
		if found := promise.FindString(strings.Join(strings.Fields(read(t, file)), " ")); found != "" {
			t.Errorf("%s says %q", file, found)
		}
	}
}
