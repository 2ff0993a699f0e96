// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/test/buildtest"
)

// buildProgram compiles a program with a module in it.
func buildProgram(t *testing.T) string {
	t.Helper()
	tools := testToolchain(t)
	sums, err := os.ReadFile("../../../go.sum")
	if err != nil {
		t.Fatal(err)
	}
	dir := buildtest.WriteTree(t, map[string]string{
		"go.mod":  "module example.com/m\n\ngo 1.26.0\n\nrequire github.com/google/go-cmp v0.7.0\n",
		"go.sum":  string(sums),
		"main.go": "package main\n\nimport \"github.com/google/go-cmp/cmp\"\n\nfunc main() { println(cmp.Equal(1, 2)) }\n",
	})
	program := filepath.Join(dir, "program")
	if err := tools.Build(t.Context(), dir, program, "", nil, []string{"."}); err != nil {
		t.Fatal(err)
	}
	// Linking again gives the same bytes.
	first, err := filetree.Sum(program)
	if err != nil {
		t.Fatal(err)
	}
	if err := tools.Build(t.Context(), dir, program, "", nil, []string{"."}); err != nil {
		t.Fatal(err)
	}
	if second, err := filetree.Sum(program); err != nil || second != first {
		t.Errorf("two builds differ: %s, %s, %v", first, second, err)
	}
	return program
}
