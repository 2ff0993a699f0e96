// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"
)

// limitVariable has the seconds for all steps. With the cleanup afterwards, the default keeps a run below 90 minutes.
const limitVariable, defaultLimit = "SLIPWAY_CI_LIMIT", "5100"

// runGate runs the checks of each change.
func (r runner) runGate(ctx context.Context, l *list) error {
	start, busy := time.Now(), busyTime()
	seconds, err := strconv.Atoi(cmp.Or(os.Getenv(limitVariable), defaultLimit))
	if err != nil {
		return fmt.Errorf("%s must be a number of seconds: %w", limitVariable, err)
	}
	limit := time.Duration(seconds) * time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("the limit of %d s is reached", seconds))
	defer cancel()
	passes, err := r.readTable(l)
	if err != nil {
		return err
	}
	slot, err := r.takeSlot(l)
	if err != nil {
		return err
	}
	outcomes, slotRan := r.runSteps(ctx, l.Gate), false
	switch {
	case slot == nil || slices.ContainsFunc(outcomes, func(o outcome) bool { return o.Required && o.failed() }):
	case !slot.Required && time.Since(start) > limit/2: // the caches were empty, so the slot would compile too
		fmt.Fprintf(r.out, "\n== %s: left for the next run, because this one has used half of its limit\n", slot.Name)
	default:
		outcomes, slotRan = append(outcomes, r.runStep(ctx, *slot)), true
	}
	outcomes = append(outcomes, r.cleanUp(ctx, l.Cleanup))

	fmt.Fprintln(r.out, "\n== summary")
	printResultLines(r.out, outcomes)
	printTimes(r.out, outcomes)
	fmt.Fprintf(r.out, "%8.0f  %8.0f  %8s  %8s  in all\n\n", time.Since(start).Seconds(), (busyTime().all - busy.all).Seconds(), "", "")
	passes.only(l.release()).printAge(r.out)
	if err := r.printFailures(outcomes); err != nil {
		return err
	}
	if slotRan {
		r.releaseSlot()
	}
	fmt.Fprintf(r.out, "PASS after %.0f s\n%s\n", time.Since(start).Seconds(), counts(resultsOf(outcomes)))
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
		outcomes = append(outcomes, o)
		if s.Required && o.failed() {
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
