// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A fact is one thing that users can rely on, such as a flag and its default.
type fact struct {
	// subject names the thing and is unique in a list.
	subject string
	// value has to stay the same; it is empty if the subject says everything.
	value string
}

const separator = ": "

// Prefixes of the facts that other tests than TestPrograms compare.
const fileSubject, outputSubject, momentSubject = "file ", "output of ", "moment "

// Prefixes of the breaks that can be new refusals.
const policySubject, requestSubject = "policy ", "request to "

func (f fact) String() string {
	if f.value == "" {
		return f.subject
	}
	return f.subject + separator + f.value
}

// sorted orders facts by subject and removes duplicates.
func sorted(facts []fact) []fact {
	facts = slices.Clone(facts)
	slices.SortFunc(facts, func(a, b fact) int { return cmp.Or(cmp.Compare(a.subject, b.subject), cmp.Compare(a.value, b.value)) })
	return slices.Compact(facts)
}

func formatFacts(facts []fact) string {
	var text strings.Builder
	for _, one := range sorted(facts) {
		fmt.Fprintln(&text, one)
	}
	return text.String()
}

func parseFacts(text string) []fact {
	var facts []fact
	for line := range strings.Lines(text) {
		subject, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), separator)
		facts = append(facts, fact{subject, value})
	}
	return facts
}

// bySubject fails on two facts of one subject, because one would hide the other.
func bySubject(facts []fact) (map[string]string, error) {
	values := make(map[string]string, len(facts))
	for _, one := range sorted(facts) {
		if other, twice := values[one.subject]; twice {
			return nil, fmt.Errorf("%s has two values: %s, and %s", one.subject, other, one.value)
		}
		values[one.subject] = one.value
	}
	return values, nil
}

// lost describes each recorded fact that no longer holds. New facts are compatible.
func lost(recorded, present map[string]string) []string {
	var broken []string
	for subject, was := range recorded {
		switch is, there := present[subject]; {
		case !there:
			broken = append(broken, fact{subject, was}.String()+" is gone")
		case is != was:
			broken = append(broken, fmt.Sprintf("%s%swas %s, is %s", subject, separator, was, is))
		}
	}
	slices.Sort(broken)
	return broken
}

// lostSince describes the facts of a file that no longer hold, and that no exception covers.
func lostSince(t *testing.T, path string, facts []fact) []string {
	t.Helper()
	recorded, err := bySubject(parseFacts(string(readFile(t, path))))
	must(t, err)
	present, err := bySubject(facts)
	must(t, err)
	return readExceptions(t).excuse(lost(recorded, present))
}

// equal compares facts whose values have to stay the same.
func equal(recorded, present map[string]string) ([]string, error) {
	return lost(recorded, present), nil
}
