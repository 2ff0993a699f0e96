// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/types"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// writing matches the functions and methods that send a write of the caller's choice to an API server, as PACKAGE.NAME.
var writing = regexp.MustCompile(`^(sigs\.k8s\.io/controller-runtime/pkg/(client|controller/controllerutil)|` +
	`k8s\.io/client-go/(dynamic|metadata|rest|scale|gentype)|.*/typed/.*|.*/internal/operations)` +
	`\.((Create|Update|Patch|Delete|Evict)\w*|Apply|ApplyStatus|ApplyScale|Post|Put|Verb)$`)

// TestCommandsDoNotWrite keeps decisions out of internal/cli: each write ends one. It needs types, because operations have methods of the same names.
func TestCommandsDoNotWrite(t *testing.T) {
	const cli = "./internal/cli"
	var sources []*ast.File
	for _, name := range goList(t, `-f={{join .GoFiles "\n"}}`, cli) {
		_, file := parse(t, "internal/cli/"+name)
		sources = append(sources, file)
	}
	compiled := importerOf(t, goList(t, `-f={{join .Imports "\n"}}`, cli))
	for _, write := range findWrites(t, compiled, sources...) {
		t.Errorf("%s writes to an API server; move the decision to a package of internal/operations", write)
	}

	for statement, want := range map[string]int{
		`c.Delete(nil, nil)`:                         1,
		`c.Status().Patch(nil, nil, nil)`:            1,
		`send := c.Create; send(nil, nil)`:           1,
		`struct{ client.Writer }{c}.Apply(nil, nil)`: 1,
		`r.Post()`: 1,
		`operations.PatchUnchanged(nil, c, nil, nil)`: 1,
		`c.List(nil, nil); r.Get()`:                   0,
		`var plan interface{ Apply() }; plan.Apply()`: 0,
	} {
		file, err := parser.ParseFile(positions, "case.go", `package cli
			import ("k8s.io/client-go/rest"; "sigs.k8s.io/controller-runtime/pkg/client"; "`+module+`/internal/operations")
			func _(c client.Client, r rest.Interface) { _ = operations.FieldOwner; `+statement+` }`, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := findWrites(t, compiled, file); len(got) != want {
			t.Errorf("%s has the writes %v, want %d", statement, got, want)
		}
	}
}

func findWrites(t *testing.T, compiled types.Importer, sources ...*ast.File) (writes []string) {
	t.Helper()
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	if _, err := (&types.Config{Importer: compiled}).Check("cli", positions, sources, info); err != nil {
		t.Fatal(err)
	}
	for name, object := range info.Uses {
		if function, ok := object.(*types.Func); ok && function.Pkg() != nil && writing.MatchString(function.Pkg().Path()+"."+name.Name) {
			writes = append(writes, fmt.Sprintf("%s: %s", positions.Position(name.Pos()), name))
		}
	}
	slices.Sort(writes)
	return writes
}

// importerOf reads the types of packages from the build cache.
func importerOf(t *testing.T, packages []string) types.Importer {
	t.Helper()
	archives := map[string]string{}
	for _, line := range goList(t, append([]string{"-export", "-f={{.ImportPath}}={{.Export}}"}, packages...)...) {
		path, archive, _ := strings.Cut(line, "=")
		archives[path] = archive
	}
	return importer.ForCompiler(positions, "gc", func(path string) (io.ReadCloser, error) { return os.Open(archives[path]) })
}

func goList(t *testing.T, arguments ...string) (lines []string) {
	t.Helper()
	command := exec.Command("go", append([]string{"list"}, arguments...)...)
	command.Dir, command.Stderr = root, t.Output()
	output, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(output)), "\n")
}
