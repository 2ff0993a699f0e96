// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	// failureLines keeps the failures within the last 40 lines, which is all that some services show of a log.
	failureLines = 34
	lineLength   = 400
)

var resultLine = regexp.MustCompile(`(?m)^(ok|FAIL|panic:|--- FAIL:)[ \t].*\n`)

// printResultLines repeats the results of all packages.
func printResultLines(out io.Writer, outcomes []outcome) {
	for _, o := range outcomes {
		fmt.Fprint(out, strings.Join(resultLine.FindAllString(o.log, -1), ""))
	}
}

// printFailures prints the causes of the failed steps, and returns errReported if there are any.
func (r runner) printFailures(outcomes []outcome) error {
	failed := slices.DeleteFunc(slices.Clone(outcomes), func(o outcome) bool { return !o.failed() })
	if len(failed) == 0 {
		return nil
	}
	// The first failure may have caused the others, so it gets most lines.
	spare := failureLines - len(failed)
	for i, o := range failed {
		fmt.Fprintf(r.out, "FAILED %s: %s\n", o.Name, o.problem)
		share := spare
		if slices.ContainsFunc(failed[i+1:], func(later outcome) bool { return later.log != "" }) {
			share = spare * 2 / 3
		}
		for _, line := range r.excerpt(o, max(share, 0)) {
			if text := []rune(line); len(text) > lineLength {
				line = string(text[:lineLength]) + " ..."
			}
			fmt.Fprintln(r.out, "  "+line)
			spare--
		}
	}
	return errReported
}

// excerpt returns the first and last assertions of the failed tests, or else the end of the log.
func (r runner) excerpt(o outcome, most int) (lines []string) {
	for _, test := range o.results {
		assertions, lastLog := r.assertions(test)
		if len(assertions) == 0 && len(lastLog) > 0 && !o.hasFailedSubtest(test) { // t.Log and t.FailNow
			assertions = lastLog
		}
		if len(assertions) > 0 {
			lines = append(append(lines, test.name()), assertions...)
		}
	}
	if len(lines) > 0 && !o.interrupted {
		if len(lines) > most && most > 2 { // t.Fatal comes last
			return slices.Replace(lines, most/2, len(lines)-(most-1)/2, "...")
		}
		return lines[:min(len(lines), most)]
	}
	lines = strings.FieldsFunc(o.log, func(r rune) bool { return r == '\n' })
	return lines[max(0, len(lines)-most):]
}

func (o outcome) hasFailedSubtest(parent result) bool {
	return slices.ContainsFunc(o.results, func(r result) bool { return r.Failure != "" && strings.HasPrefix(r.name(), parent.name()+"/") })
}

var (
	entryStart = regexp.MustCompile(`^\s+(\S+\.go):(\d+): `)
	logCall    = regexp.MustCompile(`\.Logf?\(|\blogf\(`)
)

// assertions separates the output of a failed test from its logs. Go prints both alike, so the source decides. Logs of a helper
// function have the position of its call and look like assertions, so only the first and last entry of a position count.
func (r runner) assertions(test result) (kept, lastLog []string) {
	isLog, seen := false, map[string]int{}
	for line := range strings.Lines(test.Failure) {
		line = strings.TrimRight(line, "\n")
		if match := entryStart.FindStringSubmatch(line); match != nil {
			text, _ := r.tree.read(path.Join(test.Package, match[1]))
			source := strings.Split(string(text), "\n")
			number, _ := strconv.Atoi(match[2])
			seen[match[0]]++
			repeated := seen[match[0]] > 1 && seen[match[0]] < strings.Count(test.Failure, match[0])
			isLog = repeated || number > 0 && number <= len(source) && logCall.MatchString(source[number-1])
			if isLog {
				lastLog = nil
			}
		} else if !strings.HasPrefix(line, "    ") {
			isLog = false // a panic, or the race detector
		}
		switch {
		case strings.HasPrefix(strings.TrimSpace(line), "--- FAIL"):
		case isLog:
			lastLog = append(lastLog, line)
		default:
			kept = append(kept, line)
		}
	}
	return kept, lastLog
}
