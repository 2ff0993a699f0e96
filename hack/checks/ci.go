// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// limitVariable has the seconds for all steps. With the cleanup afterwards, the default keeps a run below 90 minutes.
const limitVariable, defaultLimit = "SLIPWAY_CI_LIMIT", "5100"

func (r runner) runCI(ctx context.Context, l *list) error {
	start := time.Now()
	seconds, err := strconv.Atoi(cmp.Or(os.Getenv(limitVariable), defaultLimit))
	if err != nil {
		return fmt.Errorf("%s must be a number of seconds: %w", limitVariable, err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, time.Duration(seconds)*time.Second, fmt.Errorf("the limit of %d s is reached", seconds))
	defer cancel()
	outcomes := r.runSteps(ctx, l.CI)
	if !slices.ContainsFunc(outcomes, outcome.failed) {
		outcomes = append(outcomes, r.findUnaccounted(l, outcomes))
	}
	cleaning, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTime)
	defer cancel()
	outcomes = append(outcomes, r.runStep(cleaning, l.Cleanup))

	fmt.Fprintln(r.out, "\n== summary")
	printResultLines(r.out, outcomes)
	printTimes(r.out, outcomes)
	if err := r.printFailures(outcomes); err != nil {
		return err
	}
	fmt.Fprintf(r.out, "PASS after %.0f s\n", time.Since(start).Seconds())
	return nil
}

// runSteps continues after a failure, so that one run reports all of them.
func (r runner) runSteps(ctx context.Context, steps []step) (outcomes []outcome) {
	beside, running := make(chan outcome), 0
	for _, s := range steps {
		if s.Beside {
			running++
			go func() { beside <- r.runStep(ctx, s) }()
			continue
		}
		o := r.runStep(ctx, s)
		if outcomes = append(outcomes, o); s.Required && o.failed() {
			break
		}
	}
	for range running {
		o := <-beside
		fmt.Fprintf(r.out, "\n== end of %s\n%s", o.Name, o.log)
		outcomes = append(outcomes, o)
	}
	return outcomes
}

// findUnaccounted fails for the tests and subtests that no step has run, unless a shard names them or they are excused.
func (r runner) findUnaccounted(l *list, outcomes []outcome) outcome {
	reasons, covered := map[string]string{}, map[string]bool{}
	for _, name := range r.tree.tests {
		reasons[name] = "no step selects it"
	}
	for _, s := range l.Shards {
		for _, name := range s.tests() {
			covered[name] = true
		}
	}
	excused := slices.DeleteFunc(slices.Clone(l.Excused), func(e excuse) bool { return e.If != "" && exec.Command("bash", "-c", e.If).Run() != nil })
	for _, e := range excused {
		covered[e.Test] = true
	}
	for _, o := range outcomes {
		for _, test := range o.results {
			reasons[test.name()] = test.Reason
			if !test.Skipped || slices.ContainsFunc(excused, func(e excuse) bool { return e.hasReason(test) }) {
				covered[test.name()] = true
			}
		}
	}
	var lines []string
	for name, reason := range reasons {
		if !covered[name] {
			lines = append(lines, name+": "+reason)
		}
	}
	slices.Sort(lines)
	o := outcome{step: step{Name: "all tests"}, log: strings.Join(lines, "\n")}
	if len(lines) > 0 {
		fmt.Fprintf(r.out, "\n== %s\n%s\n", o.Name, o.log)
		o.problem = fmt.Sprintf("%d have not run; add them to a step or a shard in %s", len(lines), listFile)
	}
	return o
}
