// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"strings"
)

const (
	// Of more than maxSimilarShown consecutive steps that differ only in their objects, the first
	// similarShown are shown and the others counted.
	maxSimilarShown = 20
	similarShown    = 5
)

// Text formats the report for people.
func (r Report) Text() string {
	var out strings.Builder
	by, invented := "", false
	for i := 0; i < len(r.Actions); {
		end := i + countSimilar(r.Actions[i:], Action.pattern)
		shown := end
		if end-i > maxSimilarShown {
			shown = i + similarShown
		}
		for ; i < shown; i++ {
			action := r.Actions[i]
			if action.Subject != by {
				by = action.Subject
				fmt.Fprintf(&out, "%s\n", by)
			}
			invented = invented || action.ProvisionalName
			fmt.Fprintf(&out, "%4d. %s (%s)\n", i+1, action, action.Reason)
		}
		if i < end {
			fmt.Fprintf(&out, "      ... and %d more like these (up to %d.), the last: %s\n", end-i, end, r.Actions[end-1])
			i = end
		}
	}
	if len(r.Actions) == 0 {
		out.WriteString("No machine is created, changed or deleted.\n")
	}
	if invented {
		out.WriteString("* is named after an object that does not exist yet, so its final name will differ.\n")
	}
	if len(r.Ways) > 0 {
		out.WriteString("\nWays:\n" + WaysText(r.Ways, "  "))
	}
	if len(r.Summaries) > 0 {
		out.WriteString("\nReached:\n")
	}
	for _, summary := range r.Summaries {
		fmt.Fprintf(&out, "  %s: %s\n", summary.Object, summary.Text)
	}
	if len(r.Pending) > 0 {
		out.WriteString("\nNot ready:\n")
	}
	for i := 0; i < len(r.Pending); {
		end := i + countSimilar(r.Pending[i:], PendingObject.pattern)
		shown := end
		if end-i > maxSimilarShown {
			shown = i + similarShown
		}
		for _, open := range r.Pending[i:shown] {
			fmt.Fprintf(&out, "  %s: %s %s: %s\n", open.Object, open.Outcome, open.Reason, open.Message)
		}
		if shown < end {
			fmt.Fprintf(&out, "  ... and %d more like these, the last: %s\n", end-shown, r.Pending[end-1].Object)
		}
		i = end
	}
	return out.String()
}

// countSimilar counts the elements at the start of a list that have the same pattern.
func countSimilar[T any, P comparable](all []T, pattern func(T) P) int {
	count := 1
	for count < len(all) && pattern(all[count]) == pattern(all[0]) {
		count++
	}
	return count
}

// pattern returns the action without the names of its objects.
func (a Action) pattern() Action {
	a.Subject, _, _ = strings.Cut(a.Subject, " ")
	a.Target, _, _ = strings.Cut(a.Target, " ")
	return a
}

// pattern returns the state without the object's name and the message.
func (o PendingObject) pattern() PendingObject {
	o.Object, _, _ = strings.Cut(o.Object, " ")
	o.Message = ""
	return o
}
