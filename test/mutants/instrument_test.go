// SPDX-License-Identifier: Apache-2.0

package main

import (
	"go/parser"
	"go/token"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/mutants/mutant"
)

const root = "../.."

// Each mutant must apply to the current sources, change them, and leave valid Go.
func TestMutantsApply(t *testing.T) {
	for _, m := range mutant.All() {
		t.Run(m.Name, func(t *testing.T) {
			sources, err := instrumentedSources(root, []mutant.Mutant{m})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := parser.ParseFile(token.NewFileSet(), m.File, sources[m.File], parser.SkipObjectResolution); err != nil {
				t.Errorf("the mutated file is not valid Go: %v", err)
			}
		})
	}
}

func TestInstrument(t *testing.T) {
	const source = `// Package p is a page.
package p

type T struct{}

// F adds.
func (t *T) F(a, b int, _ ...string) (sum int, err error) { return a + b, nil }

func Id[A any](a A) A { return a }
`
	got, err := instrument("p.go", source, []mutant.Mutant{
		{Name: "minus-b", Old: "a + b", New: "a - b"}, {Name: "zero", Old: "return a }", New: "var none A; return none }"},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"func (t *T) FOriginal(a, b int, _ ...string) (sum int, err error) { return a + b, nil }",
		"func (t *T) FMutant_minus_b(a, b int, _ ...string) (sum int, err error) { return a - b, nil }",
		"func (receiver *T) F(argument0 int, argument1 int, argument2 ...string) (sum int, err error) {",
		"return receiver.FMutant_minus_b(argument0, argument1, argument2...)",
		"func Id[A any](argument0 A) A {", "return IdMutant_zero[A](argument0)", "return IdOriginal[A](argument0)",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("missing: %s", want)
		}
	}
	if _, err := parser.ParseFile(token.NewFileSet(), "p.go", got, 0); err != nil {
		t.Error(err)
	}
	if t.Failed() {
		t.Log(got)
	}
	for name, wrong := range map[string]mutant.Mutant{
		"the text is missing": {Old: "a * b", New: "a"}, "the text occurs twice": {Old: "return a", New: "return"},
		"nothing changes": {Old: "a + b", New: "a + b"}, "it is outside of functions": {Old: "type T struct{}", New: "type T int"},
	} {
		if _, err := instrument("p.go", source, []mutant.Mutant{wrong}); err == nil {
			t.Errorf("%s, but there is no error", name)
		}
	}
}
