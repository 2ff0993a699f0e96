// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"regexp"
	"strings"
)

// RepeatsEvent reports whether the message of a condition has the note of an event. Controllers without outcomes write the same text to
// both, and an event stays for an hour after its cause. The note of a failure begins with the action, which conditions omit.
func RepeatsEvent(message, note string, ofFailure bool) bool {
	note = strings.TrimSuffix(note, " ...")
	if ofFailure {
		_, note, _ = strings.Cut(note, ": ")
	}
	return note != "" && strings.Contains(message, note)
}

var unfinishedUpdate = regexp.MustCompile(
	`^(?:the state of its update in place is unknown|the update in place failed and was not rolled back|updating .*? in place: (\w+))`)

// ReportsUnfinishedUpdate reads the condition Updating of a Machine from controllers without facts. Without it, a Machine whose record is
// removed would return to service in the middle of its update. Some of those controllers end the step CleaningUp without a trace.
func ReportsUnfinishedUpdate(message string) bool {
	found := unfinishedUpdate.FindStringSubmatch(message)
	return found != nil && found[1] != "CleaningUp"
}
