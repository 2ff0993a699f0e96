// SPDX-License-Identifier: Apache-2.0

// Command run is the driver of package test/simulation. It runs seeds on all cores, and fails if one violates an invariant.
// make sim calls it; docs/development/simulation.md has examples.
//
// test/mutants builds it with known defects, and calls it with -mutants: then it also searches a seed that detects each.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"runtime/pprof"
	"strconv"

	"github.com/slipway-project/slipway/test/simulation"
	"github.com/slipway-project/slipway/test/simulation/core"
)

func main() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(800) // most objects of a run are short-lived
	}
	o, err := parseOptions(os.Args[1:])
	if err == nil {
		err = withProfile(o.profile, func() error { return run(o) })
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

type options struct {
	kind, seeds, only, profile string
	seed                       uint64
	tries                      int
	shrink, mutants            bool
}

func parseOptions(arguments []string) (o options, err error) {
	flags := flag.NewFlagSet("run", flag.ExitOnError)
	flags.StringVar(&o.kind, "kind", "", "the kind of runs (default: all, and main with -seed)")
	flags.StringVar(&o.seeds, "seeds", "", "a number of seeds from 1, a range such as 501-1000, gate, ci, or all (default: all, and none with -mutants)")
	flags.Func("seed", "run only this seed and print its log", func(text string) (err error) {
		if o.seed, err = strconv.ParseUint(text, 10, 64); err != nil || o.seed == 0 {
			return errors.New("a seed is a number from 1")
		}
		return nil
	})
	flags.BoolVar(&o.shrink, "shrink", false, "with -seed: remove steps as long as the run violates the same invariant")
	flags.BoolVar(&o.mutants, "mutants", false, "search a seed that detects each mutant; needs the build of test/mutants")
	flags.StringVar(&o.only, "only", "", "with -mutants: comma-separated names (default: all); with -seed, the mutant of that run")
	flags.IntVar(&o.tries, "tries", longSeeds, "with -mutants: the number of seeds to try for each, the most promising first")
	flags.StringVar(&o.profile, "profile", "", "write a CPU profile to this file, and a profile of allocations to FILE.allocs")
	switch err := flags.Parse(arguments); {
	case err != nil:
		return o, err
	case flags.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q", flags.Arg(0))
	case o.seed != 0 && o.seeds != "":
		return o, errors.New("choose one seed or several seeds, not both")
	case o.shrink && o.seed == 0:
		return o, errors.New("only a single seed can be shrunk")
	case o.tries < 1:
		return o, errors.New("a mutant needs at least one try")
	}
	return o, nil
}

func run(o options) error {
	runner, err := core.NewRunner()
	if err != nil {
		return err
	}
	return newDriver(runner, os.Stdout).run(o)
}

// runner is a core.Runner.
type runner interface {
	Run(kind *core.Kind, seed uint64, withLog bool) core.Result
	Settle(kind *core.Kind, seed uint64)
	Shrink(found core.Result) core.Result
}

// driver prints the progress. Its errors end the output, and name the invariant and the command that repeats the failure.
type driver struct {
	runner runner
	out    io.Writer
	// results holds the runs without a mutant, so that none runs twice.
	results map[job]core.Result
}

func newDriver(r runner, out io.Writer) *driver {
	return &driver{runner: r, out: out, results: map[job]core.Result{}}
}

func (d *driver) run(o options) error {
	switch {
	case o.mutants:
		return d.runMutants(o)
	case o.seed != 0:
		kind, err := simulation.KindNamed(cmp.Or(o.kind, simulation.Kinds[0].Name))
		if err != nil {
			return err
		}
		return violationsOf([]core.Result{d.printRun(job{kind, o.seed}, o.shrink)})
	}
	jobs, err := selectJobs(o.kind, cmp.Or(o.seeds, "all"))
	if err != nil {
		return err
	}
	return violationsOf(d.runAll(jobs))
}

func (d *driver) printRun(j job, shrink bool) core.Result {
	result := d.runner.Run(j.kind, j.seed, true)
	if shrink {
		result = d.runner.Shrink(result)
	}
	fmt.Fprint(d.out, result)
	return result
}

func withProfile(path string, do func() error) error {
	if path == "" {
		return do()
	}
	cpu, errCPU := os.Create(path)
	allocations, errAllocations := os.Create(path + ".allocs")
	if err := errors.Join(errCPU, errAllocations); err != nil {
		return err
	}
	if err := pprof.StartCPUProfile(cpu); err != nil {
		return err
	}
	err := do()
	pprof.StopCPUProfile()
	return errors.Join(pprof.Lookup("allocs").WriteTo(allocations, 0), allocations.Close(), cpu.Close(), err)
}
