// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/system/phrase"
)

// labelsOnly accepts the names of conditions and objects with which an owner quotes a message, as in "Machine a: Ready: ".
func labelsOnly(text string) bool {
	return !slices.ContainsFunc(strings.Split(text, ": "), func(label string) bool { return len(strings.Fields(strings.TrimLeft(label, " *"))) > 2 })
}

// minRepeated keeps a short end of a sentence from matching by chance.
const minRepeated = 24

// StateOnce returns the messages of a chain without the parts that a later message or the root cause repeats.
func StateOnce(messages []string, rootCause string) []string {
	result, later := make([]string, len(messages)), phrase.OneLine(rootCause)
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
		result[i], later = strings.Join(lines, "\n"), later+"\n"+phrase.OneLine(message)
	}
	return result
}

func withoutRepeatedEnd(line, later string) string {
	for end, more := strings.TrimLeft(line, " *"), true; more; _, end, more = strings.Cut(end, ": ") {
		switch start := strings.TrimSuffix(line, end); {
		case !strings.Contains(later, phrase.OneLine(end)):
		case labelsOnly(start):
			return ""
		case len(end) >= minRepeated:
			return start + "see below"
		}
	}
	return line
}
