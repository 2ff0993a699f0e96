// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"slices"
	"strings"
)

// Owners quote the messages of their parts, which come from any provider. This file shortens such text for people, and decides nothing.

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// labelsOnly accepts the names of conditions and objects with which an owner quotes a message, as in "Machine a: Ready: ".
func labelsOnly(text string) bool {
	return !slices.ContainsFunc(strings.Split(text, ": "), func(label string) bool { return len(strings.Fields(strings.TrimLeft(label, " *"))) > 2 })
}

// minRepeated keeps a short end of a sentence from matching by chance.
const minRepeated = 24

// StateOnce returns the messages of a chain without the parts that a later message or the root cause repeats.
func StateOnce(messages []string, rootCause string) []string {
	result, later := make([]string, len(messages)), oneLine(rootCause)
	for i, message := range slices.Backward(messages) {
		var lines []string
		for line := range strings.SplitSeq(message, "\n") {
			parts := strings.Split(withoutRepeatedEnd(line, later), "; ")
			for i := range parts {
				parts[i] = withoutRepeatedEnd(parts[i], later)
			}
			parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
			if len(parts) > 0 {
				lines = append(lines, DropRepeatedCauses(strings.Join(parts, "; ")))
			}
		}
		result[i], later = strings.Join(lines, "\n"), later+"\n"+oneLine(message)
	}
	return result
}

func withoutRepeatedEnd(line, later string) string {
	for end, more := strings.TrimLeft(line, " *"), true; more; _, end, more = strings.Cut(end, ": ") {
		switch start := strings.TrimSuffix(line, end); {
		case !strings.Contains(later, oneLine(end)):
		case labelsOnly(start):
			return ""
		case len(end) >= minRepeated:
			return start + "see below"
		}
	}
	return line
}

// DropRepeatedCauses removes from "a: cause; b: cause" the parts with a cause that was named before.
func DropRepeatedCauses(text string) string {
	seen := map[string]bool{}
	parts := slices.DeleteFunc(strings.Split(text, "; "), func(part string) bool {
		cause := part[strings.LastIndex(part, ": ")+1:]
		again := seen[cause]
		seen[cause] = true
		return again
	})
	return strings.Join(parts, "; ")
}
