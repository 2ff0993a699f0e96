// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/test/mutants/active"
	"github.com/slipway-project/slipway/test/mutants/mutant"
	"github.com/slipway-project/slipway/test/simulation"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// fakeRunner records runs as "KIND SEED MUTANT", and violates the invariant that a function returns.
type fakeRunner struct {
	mu       sync.Mutex
	runs     []string
	violated func(seed uint64) string
}

func (f *fakeRunner) Run(kind *core.Kind, seed uint64, _ bool) core.Result {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.runs = append(f.runs, strings.TrimSpace(fmt.Sprintln(kind.Name, seed, active.Mutant)))
	result := core.Result{Kind: kind, Seed: seed}
	if f.violated != nil && f.violated(seed) != "" {
		result.Violation = &core.Violation{Invariant: f.violated(seed), Message: strings.Repeat("a line\n", 50)}
	}
	return result
}

func (f *fakeRunner) Settle(*core.Kind, uint64) {
	if active.Mutant != "" {
		panic("a cluster is settled with a mutant")
	}
}

func (f *fakeRunner) Shrink(found core.Result) core.Result { return found }

func (f *fakeRunner) drive(arguments string) error {
	o, err := parseOptions(strings.Fields(arguments))
	if err != nil {
		return err
	}
	return newDriver(f, &strings.Builder{}).run(o)
}

func TestSelection(t *testing.T) {
	for arguments, want := range map[string][]string{
		"-seed 7":                {"main 7"},
		"-kind moves -seed 7":    {"moves 7"},
		"-kind hosts -seeds 2":   {"hosts 1", "hosts 2"},
		"-kind hosts -seeds 8-9": {"hosts 8", "hosts 9"},
		"-mutants -only host-claim-id-reused -seed 7": {"hosts 7 host-claim-id-reused"},
	} {
		f := &fakeRunner{}
		err := f.drive(arguments)
		if slices.Sort(f.runs); err != nil || !slices.Equal(f.runs, want) {
			t.Errorf("%s: %v, %v, want %v", arguments, f.runs, err, want)
		}
	}
	for _, arguments := range []string{
		"-kind other", "-kind other -seed 1", "-seeds 0", "-seeds 9-8", "-seeds some", "-seeds 5 -seed 5", "-shrink", "moves",
		"-mutants -kind other", "-mutants -only other", "-mutants -seed 1", "-mutants -tries 0", "-mutants -seeds 0",
	} {
		if f := (&fakeRunner{}); f.drive(arguments) == nil || len(f.runs) > 0 {
			t.Errorf("%s: no error, or the runs %v", arguments, f.runs)
		}
	}
}

// The named sets have the first seeds and the regressions of each kind, once each.
func TestNamedSets(t *testing.T) {
	for _, arguments := range []string{"-seeds gate", "-seeds ci", ""} {
		f, want := &fakeRunner{}, map[string]int{}
		for _, kind := range simulation.Kinds {
			count := kind.SeedsInCI
			switch arguments {
			case "":
				count = 1000
			case "-seeds gate":
				count = uint64(math.Ceil(float64(count) / 10))
			}
			for _, seed := range append(seedRange(1, count), kind.Regressions...) {
				want[fmt.Sprint(kind.Name, " ", seed)] = 1
			}
		}
		err, got := f.drive(arguments), map[string]int{}
		for _, run := range f.runs {
			got[run]++
		}
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%q: %v (-want +got):\n%s", arguments, err, diff)
		}
	}
}

func TestFailureEndsWithInvariantAndCommand(t *testing.T) {
	for _, arguments := range []string{"-kind moves -seed 1", "-kind moves -seeds 50", "-kind moves -seeds 50 -mutants -tries 1"} {
		f := &fakeRunner{violated: func(uint64) string { return "all is well" }}
		text := fmt.Sprint(f.drive(arguments))
		named := strings.Contains(text, `seed 1 of moves violates "all is well"`) && strings.Contains(text, "make sim KIND=moves SEED=1")
		if !named || strings.Count(text, "\n") > 16 {
			t.Errorf("%s:\n%s", arguments, text)
		}
	}
}

func TestOnlyItsOwnInvariantKillsAMutant(t *testing.T) {
	m := mutant.All()[0]
	for name, test := range map[string]struct {
		with, without string
		killed        bool
	}{
		"its own":             {with: m.Invariant, killed: true},
		"none":                {},
		"another":             {with: "another"},
		"also without it":     {with: m.Invariant, without: m.Invariant},
		"another, without it": {with: m.Invariant, without: "another"},
	} {
		f := &fakeRunner{violated: func(uint64) string { return map[string]string{m.Name: test.with, "": test.without}[active.Mutant] }}
		err := f.drive("-mutants -tries 3 -only " + m.Name)
		if (err == nil) != test.killed || err != nil && !strings.Contains(err.Error(), "make sim-mutants ONLY="+m.Name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The mutants use the results of the seeds before them.
func TestMutantsRepeatNoSeed(t *testing.T) {
	invariants := map[string]string{}
	for _, m := range mutant.All() {
		invariants[m.Name] = m.Invariant
	}
	f := &fakeRunner{violated: func(uint64) string { return invariants[active.Mutant] }}
	err := f.drive("-mutants -tries 1 -seeds ci")
	if slices.Sort(f.runs); err != nil || len(slices.Compact(slices.Clone(f.runs))) != len(f.runs) || !slices.Contains(f.runs, "main 300") {
		t.Errorf("%v, with the runs %v", err, f.runs)
	}
}

// Each mutant needs a unique name, a description, and an existing invariant, step and scenario.
func TestMutantsAreDocumented(t *testing.T) {
	paths := []string{"../core/invariants.go", "../core/invariants_verdict.go"}
	for _, kind := range simulation.Kinds[1:] {
		paths = append(paths, "../"+kind.Name+"/kind.go")
	}
	var invariants []byte
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		invariants = append(invariants, text...)
	}
	names := map[string]bool{}
	for _, m := range mutant.All() {
		if names[m.Name] {
			t.Errorf("two mutants have the name %q", m.Name)
		}
		names[m.Name] = true
		if m.Name == "" || m.Description == "" || strings.TrimSpace(m.Old) == strings.TrimSpace(m.New) {
			t.Errorf("mutant %q has no name or description, or changes nothing", m.Name)
		}
		if !strings.Contains(string(invariants), "= "+strconv.Quote(m.Invariant)) {
			t.Errorf("mutant %s: unknown invariant %q", m.Name, m.Invariant)
		}
		if !slices.ContainsFunc(core.StepNames(), func(step string) bool { return strings.Contains(step, m.Step) }) {
			t.Errorf("mutant %s: unknown step %q", m.Name, m.Step)
		}
		if kind, err := simulation.KindNamed(m.Kind); err != nil || m.Scenario != "" && !slices.Contains(kind.ScenarioNames(), m.Scenario) {
			t.Errorf("mutant %s: unknown kind %q, or it has no scenario %q", m.Name, m.Kind, m.Scenario)
		}
	}
	if len(names) < 40 {
		t.Errorf("only %d mutants; fewer than 40 do not test the invariants well", len(names))
	}
}
