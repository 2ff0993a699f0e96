// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
)

const (
	// maxShownLines limits the output for one text, and maxRunLines the part of it for adjacent lines.
	maxShownLines, maxRunLines = 100, 10
	// maxDistance limits the search for the next common lines, whose cost is its square.
	maxDistance = 2000
	// leadingBytes are shown before the first difference of two long values.
	leadingBytes = 40
)

// formatPair prints two values on one line each, so that their first difference is visible.
func formatPair(from, to any) (string, string) {
	left, _ := json.Marshal(from) // they were read from JSON
	right, _ := json.Marshal(to)
	if start := excerptStart(string(left), string(right)); start > 0 {
		return excerpt(string(left), start), excerpt(string(right), start)
	}
	return formatValue(from), formatValue(to)
}

// excerptStart is 0 if the beginning of two texts shows their difference.
func excerptStart(a, b string) int {
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	if max(len(a), len(b)) <= maxValueLength || same < maxValueLength-leadingBytes {
		return 0
	}
	return same - leadingBytes
}

func excerpt(text string, start int) string {
	if start > 0 {
		text = "..." + text[start:]
	}
	if len(text) > maxValueLength {
		text = text[:maxValueLength] + "..."
	}
	return strings.ToValidUTF8(text, "")
}

// lines prints the change of a text, such as a manifest, as its removed and added lines with their numbers.
func (f FieldChange) lines() []string {
	from, to := f.linesOf(f.From), f.linesOf(f.To)
	if from == nil || to == nil || len(from)+len(to) == 2 {
		return []string{f.String()}
	}
	if slices.Equal(from, to) {
		return []string{f.Path + ": only line ends or the encoding change"}
	}
	shown := []string{f.Path + ":"}
	for h := range hunks(from, to) {
		if len(shown) > maxShownLines {
			return append(shown, fmt.Sprintf("... and more changes from line %d on; -o json has both texts", h.to+1))
		}
		shown = slices.Concat(shown, formatRun("-", h.from, h.removed, h.added), formatRun("+", h.to, h.added, h.removed))
	}
	return shown
}

// ByLines returns a copy in which each run of changed lines of a text is a field.
func (c Change) ByLines() Change {
	whole := c.Fields
	c.Fields = nil
	for _, field := range whole {
		c.Fields = append(c.Fields, field.byLines()...)
	}
	return c
}

func (f FieldChange) byLines() (parts []FieldChange) {
	from, to := f.linesOf(f.From), f.linesOf(f.To)
	if from == nil || to == nil || len(from)+len(to) == 2 || slices.Equal(from, to) {
		return []FieldChange{f}
	}
	value := func(lines []string) any {
		if len(lines) == 0 {
			return nil
		}
		return strings.Join(lines, "\n")
	}
	for h := range hunks(from, to) {
		if len(parts) == maxShownLines {
			return append(parts, FieldChange{Path: fmt.Sprintf("%s, from line %d on", f.Path, h.to+1), From: value(from[h.from:]), To: value(to[h.to:])})
		}
		parts = append(parts, FieldChange{Path: fmt.Sprintf("%s, line %d", f.Path, h.to+1), From: value(h.removed), To: value(h.added)})
	}
	return parts
}

// hunk is a run of changed lines, with its indexes in both texts.
type hunk struct {
	from, to       int
	removed, added []string
}

func hunks(from, to []string) iter.Seq[hunk] {
	return func(yield func(hunk) bool) {
		for i, j := 0, 0; i < len(from) || j < len(to); i, j = i+1, j+1 {
			if i < len(from) && j < len(to) && from[i] == to[j] {
				continue
			}
			removed, added := nextCommon(from[i:], to[j:])
			if !yield(hunk{i, j, from[i : i+removed], to[j : j+added]}) {
				return
			}
			i, j = i+removed, j+added // an equal line, or the end of both texts
		}
	}
}

// linesOf returns nil for a value that is no text.
func (f FieldChange) linesOf(value any) []string {
	text, ok := value.(string)
	if ok && strings.HasPrefix(f.Path, "binaryData") {
		raw, _ := base64.StdEncoding.DecodeString(text) // the server has validated it
		decoded, err := manifest.Text(raw)
		text, ok = decoded, err == nil
	}
	if !ok {
		return nil
	}
	return strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
}

// nextCommon returns the nearest positions at which two texts agree again. A shift needs two equal lines, because single ones recur in manifests.
func nextCommon(a, b []string) (i, j int) {
	for distance := 1; distance < min(len(a)+len(b), maxDistance); distance++ {
		for i = max(0, distance-len(b)+1); i <= min(distance, len(a)-1); i++ {
			j = distance - i
			if a[i] == b[j] && (i == j || slices.Equal(a[i:min(i+2, len(a))], b[j:min(j+2, len(b))])) {
				return i, j
			}
		}
	}
	return len(a), len(b)
}

// formatRun prints adjacent lines, which follow a number of others. counterparts take their place in the other text.
func formatRun(sign string, before int, lines, counterparts []string) (shown []string) {
	for i, line := range lines {
		if i == maxRunLines {
			return append(shown, fmt.Sprintf("%s ... up to line %d", sign, before+len(lines)))
		}
		start := 0
		if i < len(counterparts) {
			start = excerptStart(line, counterparts[i])
		}
		shown = append(shown, fmt.Sprintf("%s %d: %s", sign, before+i+1, excerpt(line, start)))
	}
	return shown
}
