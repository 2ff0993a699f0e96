// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/test/mutants/active"
	"github.com/slipway-project/slipway/test/mutants/mutant"
	"github.com/slipway-project/slipway/test/simulation"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// runMutants runs the selected seeds without a mutant, and then the mutants. These run one at a time, because a variable of the
// process selects the active one.
func (d *driver) runMutants(o options) error {
	mutants, err := mutant.Named(o.only)
	if err != nil {
		return err
	}
	if o.kind != "" {
		mutants = slices.DeleteFunc(mutants, func(m mutant.Mutant) bool { return m.Kind != o.kind })
	}
	if len(mutants) == 0 {
		return fmt.Errorf("no selected mutant is of the kind %q", o.kind)
	}
	if o.seed != 0 {
		return d.printMutatedRun(mutants, o)
	}
	var jobs []job
	if o.seeds != "" {
		if jobs, err = selectJobs(o.kind, o.seeds); err != nil {
			return err
		}
	}
	violations := violationsOf(d.runAll(jobs))
	return errors.Join(d.killAll(mutants, o.tries), violations)
}

func (d *driver) printMutatedRun(mutants []mutant.Mutant, o options) error {
	if len(mutants) != 1 {
		return errors.New("a single seed needs a single mutant")
	}
	kind, err := simulation.KindNamed(mutants[0].Kind)
	if err == nil {
		j := job{kind, o.seed}
		d.withMutant(mutants[0], j, func() core.Result { return d.printRun(j, o.shrink) })
	}
	return err
}

// withMutant runs a job from a cluster that was settled without the mutant.
func (d *driver) withMutant(m mutant.Mutant, j job, run func() core.Result) core.Result {
	d.runner.Settle(j.kind, j.seed)
	active.Mutant = m.Name
	defer func() { active.Mutant = "" }()
	return run()
}

func (d *driver) killAll(mutants []mutant.Mutant, tries int) error {
	start, cpu := time.Now(), cpuTime()
	var survivors []string
	for _, m := range mutants {
		kind, err := simulation.KindNamed(m.Kind)
		if err != nil {
			return err
		}
		seeds := promisingSeeds(kind, m, tries)
		if !d.kill(m, kind, seeds) {
			survivors = append(survivors, fmt.Sprintf("mutant %s (%s) violates %q in none of %d seeds\n  repeat it: make sim-mutants ONLY=%s SEED=%d",
				m.Name, m.Description, m.Invariant, len(seeds), m.Name, seeds[0]))
			fmt.Fprintln(d.out, "SURVIVED ", m.Name)
		}
	}
	if len(survivors) == 0 {
		fmt.Fprintf(d.out, "ok  \tmutants: %d killed in %s, with %.0f CPU seconds\n", len(mutants),
			time.Since(start).Truncate(time.Second), (cpuTime() - cpu).Seconds())
	}
	return summarize(survivors, fmt.Sprintf("%d of %d mutants survived", len(survivors), len(mutants)))
}

// kill tries seeds until one violates the mutant's own invariant, and none without the mutant. A violation of another invariant
// does not show that the check of its own works.
func (d *driver) kill(m mutant.Mutant, kind *core.Kind, seeds []uint64) bool {
	for i, seed := range seeds {
		j := job{kind, seed}
		mutated := d.withMutant(m, j, func() core.Result { return d.runner.Run(kind, seed, false) })
		switch {
		case mutated.Violation == nil:
		case !mutated.Violates(m.Invariant):
			fmt.Fprintf(d.out, "ignored   %-33s another invariant ends the run: %s\n", m.Name, describeViolation(mutated))
		case !d.passes(j):
			fmt.Fprintf(d.out, "ignored   %-33s seed %d also fails without a mutant\n", m.Name, seed)
		default:
			fmt.Fprintf(d.out, "killed    %-33s by seed %d of %s, try %d: %s\n", m.Name, seed, kind.Name, i+1, m.Invariant)
			return true
		}
	}
	return false
}

// passes reports whether a run holds all invariants without a mutant.
func (d *driver) passes(j job) bool {
	if _, known := d.results[j]; !known {
		d.runParallel([]job{j})
	}
	return d.results[j].Violation == nil
}

// promisingSeeds returns the seeds to try: that of the mutant, then the ones with its scenario, with its step, and all others.
func promisingSeeds(kind *core.Kind, m mutant.Mutant, count int) (seeds []uint64) {
	hasStep := func(step core.Step) bool { return strings.Contains(step.Name, m.Step) }
	for _, promises := range []func(seed uint64) bool{
		func(seed uint64) bool { return seed == m.Seed },
		func(seed uint64) bool { return m.Scenario != "" && kind.ScenarioOfSeed(seed) == m.Scenario },
		func(seed uint64) bool { return m.Step != "" && slices.ContainsFunc(kind.StepsOfSeed(seed), hasStep) },
		func(uint64) bool { return true },
	} {
		for seed := uint64(1); seed <= longSeeds && len(seeds) < count; seed++ {
			if promises(seed) && !slices.Contains(seeds, seed) {
				seeds = append(seeds, seed)
			}
		}
	}
	return seeds
}
