// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// event is a line of go test -json.
type event struct {
	Action, Package, ImportPath, Test, Output string
	Elapsed                                   float64
}

// result is the end of a test, or of a package if it names no test.
type result struct {
	Package, Test string
	Seconds       float64
	Skipped       bool
	Failed        bool
	// Reason is the last line that a skipped test has printed.
	Reason string
	// Failure is the output of a test that has failed or never ended.
	Failure string
}

func (r result) name() string { return r.Package + " " + r.Test }

var (
	// frame matches the lines that only -v prints.
	frame    = regexp.MustCompile(`^(=== |\s*--- (PASS|SKIP)|PASS\n|\? .*\[no test files\])`)
	position = regexp.MustCompile(`^\s*\S+\.go:\d+: ?`)
)

// follow prints what go test prints without -json: all output if verbose, else that of packages and of tests that fail or never end.
func follow(events io.Reader, out io.Writer, verbose bool) (results []result) {
	running, built := map[[2]string][]string{}, ""
	end := func(ended result, failed bool) {
		key := [2]string{ended.Package, ended.Test}
		if failed {
			ended.Failed = true
			ended.Failure = strings.Join(running[key], "")
			if !verbose {
				fmt.Fprint(out, ended.Failure)
			}
		}
		results = append(results, ended)
		delete(running, key)
	}
	for lines := bufio.NewReader(events); ; {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Output: string(line)}
		}
		key := [2]string{e.Package, e.Test}
		switch {
		case e.Action == "build-output":
			fmt.Fprint(out, e.Output)
			built += e.Output
		case e.Action == "build-fail":
			results, built = append(results, result{Package: strings.Fields(e.ImportPath)[0], Failure: built}), ""
		case e.Output != "":
			if verbose || e.Test == "" && !frame.MatchString(e.Output) {
				fmt.Fprint(out, e.Output)
			}
			if e.Test != "" && !frame.MatchString(e.Output) {
				running[key] = append(running[key], e.Output)
			}
		case e.Test != "" && slices.Contains([]string{"pass", "fail", "skip"}, e.Action):
			ended := result{Package: e.Package, Test: e.Test, Seconds: e.Elapsed, Skipped: e.Action == "skip"}
			if printed := running[key]; ended.Skipped && len(printed) > 0 {
				ended.Reason = strings.TrimSpace(position.ReplaceAllString(printed[len(printed)-1], ""))
			}
			end(ended, e.Action == "fail")
		case e.Action == "pass" || e.Action == "fail":
			results = append(results, result{Package: e.Package, Seconds: e.Elapsed, Failed: e.Action == "fail"})
		}
		// A panic or a timeout ends a package before its tests.
		if e.Test == "" && e.Action == "fail" || err != nil {
			for _, key := range slices.SortedFunc(maps.Keys(running), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
				if key[0] == e.Package || err != nil {
					end(result{Package: key[0], Test: key[1]}, true)
				}
			}
		}
		if err != nil {
			return results
		}
	}
}

// printSkipped lists the tests that have no other result, by their reasons and packages.
func printSkipped(out io.Writer, results []result) {
	seen := map[[2]string]bool{}
	for _, r := range results {
		if !r.Skipped {
			seen[[2]string{r.Package, r.Test}] = true
		}
	}
	byReason := map[string]map[string][]string{}
	for _, r := range slices.Backward(results) { // the last run is the most capable one
		if key := [2]string{r.Package, r.Test}; !seen[key] {
			seen[key] = true
			if byReason[r.Reason] == nil {
				byReason[r.Reason] = map[string][]string{}
			}
			byReason[r.Reason][r.Package] = append(byReason[r.Reason][r.Package], r.Test)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		fmt.Fprintf(out, "SKIPPED: %s\n", reason)
		for _, path := range slices.Sorted(maps.Keys(byReason[reason])) {
			names := slices.Sorted(slices.Values(byReason[reason][path]))
			fmt.Fprintf(out, "    %s: %s\n", strings.TrimPrefix(path, "github.com/slipway-project/slipway/"), strings.Join(names, " "))
		}
	}
}

// counts returns one line for all tests and subtests. A package that has failed outside its tests counts as one failure.
func counts(results []result) string {
	passed, failed, skipped := 0, 0, 0
	for _, r := range results {
		switch {
		case r.Test == "":
			if r.Failed && !slices.ContainsFunc(results, func(test result) bool { return test.Failed && test.Package == r.Package && test.Test != "" }) {
				failed++
			}
		case r.Failed:
			failed++
		case r.Skipped:
			skipped++
		default:
			passed++
		}
	}
	return fmt.Sprintf("%d passed, %d failed, %d skipped", passed, failed, skipped)
}
