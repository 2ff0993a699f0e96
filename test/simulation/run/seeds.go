// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/test/simulation"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// runAll runs one kind after the other, so that it can print the cost of each.
func (d *driver) runAll(jobs []job) (all []core.Result) {
	for _, kind := range simulation.Kinds {
		ofKind := slices.DeleteFunc(slices.Clone(jobs), func(j job) bool { return j.kind != kind })
		if len(ofKind) == 0 {
			continue
		}
		start, cpu := time.Now(), cpuTime()
		results := d.runParallel(ofKind)
		verdict, reconciles := "ok  ", 0
		for _, result := range results {
			if reconciles += result.Reconciles; result.Violation != nil {
				verdict = "FAIL"
			}
		}
		fmt.Fprintf(d.out, "%s\tsimulation %s: %d seeds in %s, with %.2f CPU seconds and %d reconciles each\n", verdict, kind.Name, len(results),
			time.Since(start).Truncate(time.Second), (cpuTime()-cpu).Seconds()/float64(len(results)), reconciles/len(results))
		all = append(all, results...)
	}
	return all
}

// runParallel runs jobs without a mutant on all cores, and returns their results in the same order.
func (d *driver) runParallel(jobs []job) []core.Result {
	results, queue := make([]core.Result, len(jobs)), make(chan int)
	var workers sync.WaitGroup
	var mu sync.Mutex
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := range queue {
				results[i] = d.runner.Run(jobs[i].kind, jobs[i].seed, false)
				mu.Lock()
				d.results[jobs[i]] = results[i]
				if results[i].Violation != nil { // immediately, because thousands of seeds take long
					fmt.Fprintln(d.out, describeViolation(results[i]))
				}
				mu.Unlock()
			}
		})
	}
	for i := range jobs {
		queue <- i
	}
	close(queue)
	workers.Wait()
	return results
}

// describeViolation returns a single line.
func describeViolation(result core.Result) string {
	message := strings.Join(strings.Fields(result.Violation.Message), " ")
	return fmt.Sprintf("seed %d of %s violates %q: %.300s", result.Seed, result.Kind.Name, result.Violation.Invariant, message)
}

// violationsOf returns nil if all invariants held.
func violationsOf(results []core.Result) error {
	var failures []string
	for _, result := range results {
		if result.Violation != nil {
			failures = append(failures, fmt.Sprintf("%s\n  repeat it: make sim KIND=%s SEED=%d", describeViolation(result), result.Kind.Name, result.Seed))
		}
	}
	return summarize(failures, fmt.Sprintf("%d of %d seeds violated an invariant", len(failures), len(results)))
}

// shownFailures keeps the summaries of seeds and mutants together within the last 20 lines, to which make and go run add two.
const shownFailures = 3

// summarize returns nil without failures.
func summarize(failures []string, title string) error {
	if len(failures) == 0 {
		return nil
	}
	if len(failures) > shownFailures {
		failures, title = failures[:shownFailures], title+"; the first are"
	}
	return errors.New(title + ":\n" + strings.Join(failures, "\n"))
}

// cpuTime returns the CPU time of this process.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		return 0
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
