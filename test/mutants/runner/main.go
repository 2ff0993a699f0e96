// SPDX-License-Identifier: Apache-2.0

// Command runner runs simulations with one mutant after the other, and prints the seed that detects
// each. It must be built by test/mutants, which adds the mutants to the controllers. The active mutant
// is a global variable, so each process runs one simulation at a time.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/test/mutants/active"
	"github.com/slipway-project/slipway/test/mutants/mutant"
	"github.com/slipway-project/slipway/test/simulation"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	seeds := flag.Int("seeds", 1000, "highest seed to try for a mutant; the default is that of make sim")
	tries := flag.Int("tries", 0, "number of seeds to try for a mutant, the most promising first; 0 means all")
	only := flag.String("only", "", "comma-separated names of mutants (default: all)")
	story := flag.Bool("story", false, "print the log of the most promising run with each mutant and exit")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400) // most objects of a run are short-lived
	}
	wanted, err := mutant.Named(*only)
	if err != nil {
		return err
	}
	runner, err := simulation.NewShippedRunner(ctx)
	if err != nil {
		return err
	}
	// The settled clusters must be created without a mutant.
	if slices.ContainsFunc(wanted, func(m mutant.Mutant) bool { return !m.OfHosts() }) {
		if err := runner.PrepareClusters(); err != nil {
			return err
		}
	}
	forHosts, err := runner.ForHosts()
	if err != nil {
		return err
	}
	newSearch := func(runner *simulation.Runner) *search {
		return &search{runner: runner, highestSeed: *seeds, maxSeeds: *tries, passesUnmodified: map[uint64]bool{}}
	}
	inCloud, onHosts, withMoves, withRestores := newSearch(runner), newSearch(forHosts), newSearch(runner.ForMoves()), newSearch(runner.ForRestores())
	withUpdates, survived := newSearch(runner.ForUpdates()), 0
	for _, m := range wanted {
		s := inCloud
		if m.OfHosts() {
			s = onHosts
		} else if m.OfExtensions() {
			s = newSearch(runner.ForExtensions())
		} else if m.OfMoves() {
			s = withMoves
		} else if m.OfRestores() {
			s = withRestores
		} else if m.OfUpdates() {
			s = withUpdates
		}
		if *story {
			if err := s.printLog(m); err != nil {
				return err
			}
			continue
		}
		result, err := s.run(ctx, m)
		if err != nil {
			return err
		}
		fmt.Println(result)
		if result.killedBy == nil {
			survived++
		}
	}
	if survived > 0 {
		return fmt.Errorf("%d of %d mutants survived: an invariant is missing, or a fault that exposes them", survived, len(wanted))
	}
	return nil
}

// search runs seeds until one detects a mutant.
type search struct {
	runner                *simulation.Runner
	highestSeed, maxSeeds int
	// passesUnmodified caches whether the run of a seed holds all invariants without a mutant.
	passesUnmodified map[uint64]bool
}

// printLog prints the most promising run with a mutant.
func (s *search) printLog(m mutant.Mutant) error {
	active.Mutant = m.Name
	defer func() { active.Mutant = "" }()
	result, err := s.runner.Run(s.orderedSeeds(m)[0], true)
	if err != nil {
		return err
	}
	fmt.Printf("With %s (%s):\n%s\n", m.Name, m.Description, result)
	return nil
}

// outcome is the result for one mutant.
type outcome struct {
	mutant mutant.Mutant
	// killedBy is the run that detected the mutant, or nil.
	killedBy   *simulation.Result
	seedsTried int
	duration   time.Duration
}

func (o outcome) String() string {
	duration := o.duration.Truncate(100 * time.Millisecond)
	if o.killedBy == nil {
		return fmt.Sprintf("SURVIVED  %-29s %d seeds in %s: %s", o.mutant.Name, o.seedsTried, duration, o.mutant.Description)
	}
	invariant := o.killedBy.Violation.Invariant
	text := fmt.Sprintf("killed    %-29s by seed %d, after %d in %s: %s", o.mutant.Name, o.killedBy.Seed, o.seedsTried, duration, invariant)
	if invariant != o.mutant.Invariant {
		text += " (expected: " + o.mutant.Invariant + ")"
	}
	return text
}

// run tries seeds until one violates an invariant that holds without the mutant.
func (s *search) run(ctx context.Context, m mutant.Mutant) (outcome, error) {
	start, result := time.Now(), outcome{mutant: m}
	for _, seed := range s.orderedSeeds(m) {
		if err := ctx.Err(); err != nil {
			return result, err
		}
		active.Mutant = m.Name
		mutated, err := s.runner.Run(seed, false)
		active.Mutant = ""
		result.seedsTried++
		if err != nil {
			return result, err
		}
		if mutated.Violation == nil {
			continue
		}
		passes, err := s.passes(seed)
		if err != nil {
			return result, err
		}
		if passes {
			result.killedBy = &mutated
			break
		}
	}
	result.duration = time.Since(start)
	return result, nil
}

// orderedSeeds returns the seeds to try, the most promising first.
func (s *search) orderedSeeds(m mutant.Mutant) []uint64 {
	rank := func(seed uint64) int {
		switch {
		case seed == m.Seed:
			return 0
		case m.Scenario != "" && s.runner.ScenarioOfSeed(seed) == m.Scenario:
			return 1
		case m.Step != "" && slices.ContainsFunc(s.runner.StepsOfSeed(seed), func(step simulation.Step) bool { return strings.Contains(step.Name, m.Step) }):
			return 2
		}
		return 3
	}
	byRank := make([][]uint64, 4)
	for seed := uint64(1); seed <= uint64(s.highestSeed); seed++ {
		r := rank(seed)
		byRank[r] = append(byRank[r], seed)
	}
	seeds := slices.Concat(byRank...)
	if s.maxSeeds > 0 {
		seeds = seeds[:min(s.maxSeeds, len(seeds))]
	}
	return seeds
}

// passes reports whether the run of a seed holds all invariants without a mutant.
func (s *search) passes(seed uint64) (bool, error) {
	if passes, cached := s.passesUnmodified[seed]; cached {
		return passes, nil
	}
	result, err := s.runner.Run(seed, false)
	if err != nil {
		return false, err
	}
	s.passesUnmodified[seed] = result.Violation == nil
	if result.Violation != nil {
		message, _, _ := strings.Cut(result.Violation.Message, "\n")
		fmt.Printf("seed %d is ignored, because it violates an invariant without any mutant: %s: %s\n", seed, result.Violation.Invariant, message)
	}
	return s.passesUnmodified[seed], nil
}
