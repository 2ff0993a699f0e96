// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"iter"
	"strings"
)

// stanza is a group of fields in the format of deb822(5), which sources, releases and indexes share.
type stanza []field

type field struct{ name, value string }

// field returns the value of a field, or "". A value of several lines contains line breaks.
func (s stanza) field(name string) string {
	for _, f := range s {
		if len(f.name) == len(name) && strings.EqualFold(f.name, name) {
			return strings.TrimSpace(f.value)
		}
	}
	return ""
}

// stanzas yields the stanzas of a text, each valid until the next. Debian's index has a million lines, so
// values are parts of the text instead of copies.
func stanzas(text string) iter.Seq[stanza] {
	return func(yield func(stanza) bool) {
		var s stanza
		start, end, commented := 0, 0, false // the last value starts at start; the line ends at end
		for line := range strings.Lines(text) {
			end += len(line)
			switch {
			case line[0] == '#':
				commented = true
			case strings.TrimSpace(line) == "":
				if len(s) > 0 && !yield(s) {
					return
				}
				s = s[:0]
			case line[0] != ' ' && line[0] != '\t':
				name, value, _ := strings.Cut(line, ":")
				s, start, commented = append(s, field{name, value}), end-len(value), false
			case len(s) > 0 && commented:
				s[len(s)-1].value += line
			case len(s) > 0:
				s[len(s)-1].value = text[start:end]
			}
		}
		if len(s) > 0 {
			yield(s)
		}
	}
}
