// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"
	"time"
)

// tableWriter builds Markdown text.
type tableWriter struct{ strings.Builder }

// line adds a line.
func (w *tableWriter) line(format string, values ...any) { fmt.Fprintf(w, format+"\n", values...) }

// introduction describes where and how often the figures were measured.
func (b *benchmark) introduction(makeTarget, setup string) string {
	runs := "one run each"
	if b.runs > 1 {
		runs = fmt.Sprintf("medians of %d runs each, alternating", b.runs)
	}
	return fmt.Sprintf("Measured with `make %s` on %s; load average %s before. Kubernetes %s, %s.\n",
		makeTarget, describeHost(), b.initialLoad, setup, runs)
}

// compare adds a table of phases, and the ratio of the last phase with its aim.
func (w *tableWriter) compare(header string, phases []phase, goal string, aim float64, slipway, baseline []phaseTimes) {
	w.line("| %s | Slipway | baseline |", header)
	w.line("|---|---:|---:|")
	for _, phase := range phases {
		w.line("| %s | %s | %s |", phase.label, formatSeconds(median(slipway, phase.name)), formatSeconds(median(baseline, phase.name)))
	}
	last := phases[len(phases)-1].name
	ratio := median(slipway, last).Seconds() / median(baseline, last).Seconds()
	w.line("\nSlipway takes %.2f times as long as the baseline (aim: %s). All runs, in seconds until %s: Slipway %s; baseline %s.\n",
		ratio, markMissed(fmt.Sprintf("at most %.1f", aim), ratio <= aim), goal, listTimes(slipway, last), listTimes(baseline, last))
}

func markMissed(aim string, met bool) string {
	if met {
		return aim
	}
	return aim + ", **missed**"
}

// formatSeconds returns a dash for a phase that was not measured.
func formatSeconds(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f", d.Seconds())
}

func listTimes(runs []phaseTimes, phase string) string {
	var times []string
	for _, run := range runs {
		times = append(times, formatSeconds(run[phase]))
	}
	return strings.Join(times, ", ")
}
