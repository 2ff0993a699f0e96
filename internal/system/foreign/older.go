// SPDX-License-Identifier: Apache-2.0

package foreign

import "strings"

// RepeatsEvent reports whether the message of a condition has the note of an event. Controllers without outcomes write the same text to
// both, and an event stays for an hour after its cause. The note of a failure begins with the action, which conditions omit.
func RepeatsEvent(message, note string, ofFailure bool) bool {
	note = strings.TrimSuffix(note, " ...")
	if ofFailure {
		_, note, _ = strings.Cut(note, ": ")
	}
	return note != "" && strings.Contains(message, note)
}
