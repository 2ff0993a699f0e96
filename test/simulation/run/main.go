// SPDX-License-Identifier: Apache-2.0

// Command run runs simulations of the shipped controllers (package test/simulation) on all cores, and
// fails if one violates an invariant.
//
//	go run ./test/simulation/run -seeds 1000      # seeds 1 to 1000, with a summary by invariant
//	go run ./test/simulation/run -seed 42         # one seed, with its log
//	go run ./test/simulation/run -seed 42 -shrink # a failing seed, with as few steps as possible
//	go run ./test/simulation/run -seeds 300 -first # stops at the first violation
//	go run ./test/simulation/run -hosts -seed 42  # the same for the provider for hosts
//	go run ./test/simulation/run -moves -seed 42  # the same for moves between two management clusters
//	go run ./test/simulation/run -restores -seed 42 # the same for lost quorums and restores of etcd
//	go run ./test/simulation/run -updates -seed 42 # the same for updates in place
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/test/simulation"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

type options struct {
	seed, from  uint64
	seeds       int
	jobs        int
	stopAtFirst bool
	shrink      bool
	extensions  bool
	hosts       bool
	moves       bool
	restores    bool
	updates     bool
	profile     string
}

// names returns the name of the runs, and the variable of make sim that selects one of them.
func (o options) names() (name, variable string) {
	switch {
	case o.extensions:
		return "simulation of extensions", "EXTENSION_SEED"
	case o.hosts:
		return "simulation of hosts", "HOST_SEED"
	case o.moves:
		return "simulation of moves", "MOVE_SEED"
	case o.restores:
		return "simulation of restores", "RESTORE_SEED"
	case o.updates:
		return "simulation of updates", "UPDATE_SEED"
	}
	return "simulation", "SEED"
}

func run() error {
	var o options
	flag.Uint64Var(&o.seed, "seed", 0, "run only this seed and print its log")
	flag.Uint64Var(&o.from, "from", 1, "first seed")
	flag.IntVar(&o.seeds, "seeds", 100, "number of seeds")
	flag.IntVar(&o.jobs, "jobs", runtime.GOMAXPROCS(0), "number of parallel runs")
	flag.BoolVar(&o.stopAtFirst, "first", false, "stop at the first violation")
	flag.BoolVar(&o.shrink, "shrink", false, "with -seed: remove steps as long as the run violates the same invariant")
	flag.BoolVar(&o.extensions, "extensions", false, "give a class a runtime extension with faults")
	flag.BoolVar(&o.hosts, "hosts", false, "run the controllers of the provider for hosts")
	flag.BoolVar(&o.moves, "moves", false, "move clusters between two management clusters")
	flag.BoolVar(&o.restores, "restores", false, "lose the quorum of etcd, and restore it")
	flag.BoolVar(&o.updates, "updates", false, "update Machines in place")
	flag.StringVar(&o.profile, "profile", "", "write a CPU profile to this file, and a profile of allocations to FILE.allocs")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(800) // most objects of a run are short-lived
	}
	if o.profile != "" {
		file, err := os.Create(o.profile)
		if err != nil {
			return err
		}
		if err := pprof.StartCPUProfile(file); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
		allocations, err := os.Create(o.profile + ".allocs")
		if err != nil {
			return err
		}
		defer func() { _ = pprof.Lookup("allocs").WriteTo(allocations, 0) }()
	}
	if o.seed != 0 {
		return runOne(ctx, o)
	}
	return runMany(ctx, o, os.Stdout)
}

func newRunner(ctx context.Context, o options) (*simulation.Runner, error) {
	runner, err := simulation.NewShippedRunner(ctx)
	switch {
	case err != nil:
		return nil, err
	case o.hosts:
		return runner.ForHosts()
	case o.extensions:
		return runner.ForExtensions(), nil
	case o.moves:
		return runner.ForMoves(), nil
	case o.restores:
		return runner.ForRestores(), nil
	case o.updates:
		return runner.ForUpdates(), nil
	}
	return runner, nil
}

func runOne(ctx context.Context, o options) error {
	runner, err := newRunner(ctx, o)
	if err != nil {
		return err
	}
	result, err := runner.Run(o.seed, true)
	if err == nil && o.shrink {
		result, err = runner.Shrink(result)
	}
	if err != nil {
		return err
	}
	fmt.Print(result)
	if result.Violation != nil {
		return fmt.Errorf("seed %d violates an invariant: %s", o.seed, result.Violation.Invariant)
	}
	return nil
}

// runMany runs seeds on all cores and prints a summary.
func runMany(ctx context.Context, o options, out io.Writer) error {
	start, cpu := time.Now(), cpuTime()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	seeds, results := make(chan uint64), make(chan simulation.Result)
	go func() {
		defer close(seeds)
		for i := range uint64(o.seeds) {
			select {
			case seeds <- o.from + i:
			case <-ctx.Done():
				return
			}
		}
	}()
	var workers sync.WaitGroup
	failed := make(chan error, o.jobs)
	for range o.jobs {
		workers.Go(func() {
			if err := runSeeds(o, seeds, results); err != nil {
				failed <- err
				stop()
			}
		})
	}
	go func() { workers.Wait(); close(results) }()
	violations, total, done, reconciles := map[string]int{}, 0, 0, 0
	for result := range results {
		done, reconciles = done+1, reconciles+result.Reconciles
		if result.Violation == nil {
			continue
		}
		violations[result.Violation.Invariant]++
		total++
		// Report it immediately, because thousands of seeds take long.
		text := []rune(result.Violation.Message)
		fmt.Fprintf(out, "seed %d violates %q: %s\n", result.Seed, result.Violation.Invariant, string(text[:min(len(text), 300)]))
		if o.stopAtFirst {
			stop()
		}
	}
	select {
	case err := <-failed:
		return err
	default:
	}
	cost := fmt.Sprintf("%d seeds from %d in %s, with %.2f CPU seconds and %d reconciles each", done, o.from, time.Since(start).Truncate(time.Second),
		(cpuTime()-cpu).Seconds()/float64(max(done, 1)), reconciles/max(done, 1))
	name, variable := o.names()
	if total == 0 {
		fmt.Fprintf(out, "ok  \t%s: all invariants held: %s\n", name, cost)
		return nil
	}
	for _, invariant := range slices.Sorted(maps.Keys(violations)) {
		fmt.Fprintf(out, "%5d violated %q\n", violations[invariant], invariant)
	}
	return fmt.Errorf("%d of %s, violated an invariant; make sim %s=<seed> prints the log of one", total, cost, variable)
}

// runSeeds runs seeds until the channel is closed. It always finishes the current one.
func runSeeds(o options, seeds <-chan uint64, results chan<- simulation.Result) error {
	runner, err := newRunner(context.Background(), o)
	if err != nil {
		return err
	}
	for seed := range seeds {
		result, err := runner.Run(seed, false)
		if err != nil {
			return err
		}
		results <- result
	}
	return nil
}

// cpuTime returns the CPU time of this process.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		return 0
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
