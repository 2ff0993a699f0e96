// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// runFull runs the full tier on the last commit, and for a release also the required shards. When all have passed, it looks for tests that ran nowhere.
func (r runner) runFull(ctx context.Context, l *list, release bool) error {
	return r.inClone(ctx, l.Cleanup, func(r runner, l *list) (*report, error) {
		shards := l.Full
		if release {
			shards = l.release()
		}
		done, err := r.runShards(ctx, l, shards)
		if err == nil && done.complete {
			done.outcomes = append(done.outcomes, r.findUnaccounted(l, done.results))
		}
		return done, err
	})
}

// findUnaccounted fails for the tests and subtests that have no result, unless a shard names them or they are excused.
func (r runner) findUnaccounted(l *list, results []result) outcome {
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
	for _, test := range results {
		reasons[test.name()] = test.Reason
		if !test.Skipped || slices.ContainsFunc(excused, func(e excuse) bool { return e.hasReason(test) }) {
			covered[test.name()] = true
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
		o.problem = fmt.Sprintf("%d have not run; add them to the full tier or a shard in %s", len(lines), listFile)
	}
	return o
}
