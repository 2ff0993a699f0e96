// SPDX-License-Identifier: Apache-2.0

package manual

import (
	"regexp"
	"strings"
)

// varying matches the parts of an output that differ between runs. Counts and versions are not among them.
var varying = regexp.MustCompile(strings.Join([]string{
	`\d{4}-?\d\d-?\d\d[T -]\d\d:?\d\d(:?\d\d)?Z?(-\w{4}\b)?`, // times, also as names of snapshots
	`\b\d+(\.\d+){3}(:\d+)?`,                                 // addresses
	`\b(\d+ min )?(\d+(\.\d+)? ?(ms|min|s|m|h))+\b`,          // durations
	`\b\d+(\.\d+)? ?[kKMG]i?B\b`,                             // sizes
	`(-[bcdfghjklmnpqrstvwxz0-9]{5,10}\b)+`,                  // generated names
	`\bage1\w+|\bSHA256:\S+|\b[0-9a-f]{8,}(\.\d+)?\b`,        // keys, hashes, and seconds since 1970
}, "|"))

func shape(text string) string {
	var lines strings.Builder
	for line := range strings.Lines(text) {
		if words := strings.Fields(varying.ReplaceAllString(line, "*")); len(words) > 0 {
			lines.WriteString(strings.Join(words, " ") + "\n")
		}
	}
	return lines.String()
}

// HasShape compares an output with that in a page, apart from white space and varying values. In the page, a line "..." means any
// lines, and "..." in a line any text.
func HasShape(output, shown string) bool {
	pattern := "^"
	for line := range strings.Lines(shape(shown)) {
		if line == "...\n" {
			pattern += `(.*\n)*`
		} else {
			pattern += strings.ReplaceAll(regexp.QuoteMeta(line), `\.\.\.`, ".*")
		}
	}
	return regexp.MustCompile(pattern + "$").MatchString(shape(output))
}
