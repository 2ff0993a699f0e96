// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// slowest is the number of packages, and of tests, that a summary names.
const slowest = 20

func printTimes(out io.Writer, outcomes []outcome) {
	printPackages(out, outcomes)
	tests := slices.DeleteFunc(resultsOf(outcomes), func(r result) bool { return r.Test == "" || strings.Contains(r.Test, "/") })
	slices.SortStableFunc(tests, func(a, b result) int { return cmp.Compare(b.Seconds, a.Seconds) })
	fmt.Fprintf(out, "\n%8s  %s\n", "SECONDS", "SLOWEST TESTS")
	for _, test := range tests[:min(len(tests), slowest)] {
		fmt.Fprintf(out, "%8.0f  %s\n", test.Seconds, test.name())
	}
	fmt.Fprintf(out, "\n%8s  %8s  %8s  %8s  %s\n", "SECONDS", "CPU", "COMPILE", "LINK", "STEP (the CPU seconds include those for compiling and linking tests)")
	for _, o := range outcomes {
		name := o.Name
		if o.Beside {
			name += " (beside the others)"
		}
		fmt.Fprintf(out, "%8.0f  %8.0f  %8.0f  %8.0f  %s\n", o.wall.Seconds(), o.cpu.Seconds(), o.cost().compile.Seconds(), o.cost().link.Seconds(), name)
	}
}

func printPackages(out io.Writer, outcomes []outcome) {
	costs, runs := map[string]cost{}, map[string]float64{}
	for _, o := range outcomes {
		for name, c := range o.costs {
			costs[name] = costs[name].plus(c)
		}
	}
	for _, r := range resultsOf(outcomes) {
		if r.Test == "" {
			runs[r.Package] += r.Seconds
			costs[r.Package] = costs[r.Package].plus(cost{})
		}
	}
	total := func(name string) float64 { return (costs[name].compile + costs[name].link).Seconds() + runs[name] }
	names := slices.SortedFunc(maps.Keys(costs), func(a, b string) int { return cmp.Or(cmp.Compare(total(b), total(a)), cmp.Compare(a, b)) })
	fmt.Fprintf(out, "\n%8s  %8s  %8s  %s\n", "COMPILE", "LINK", "RUN", "SLOWEST PACKAGES (CPU seconds, and seconds for the run)")
	for _, name := range names[:min(len(names), slowest)] {
		fmt.Fprintf(out, "%8.1f  %8.1f  %8.1f  %s\n", costs[name].compile.Seconds(), costs[name].link.Seconds(), runs[name], name)
	}
}
