// SPDX-License-Identifier: Apache-2.0

package redaction

import (
	"sort"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
)

// Redactor removes learned values, and secrets of a known form. It is safe for concurrent use.
type Redactor struct {
	// values are sorted, and starts has their first bytes.
	values []string
	starts sets.Set[string]
}

// Text returns a message or a log without secrets.
func (r *Redactor) Text(text string) string {
	// Patterns come first, because a learned line could be the one by which they recognize a key.
	// They are slow, and none matches a short name.
	if len(text) >= 64 || strings.ContainsAny(text, " :=.\x1b") {
		text = nodelogs.Redact(text)
	}
	var out strings.Builder
	hiddenUntil := -1
	for at := range len(text) {
		if length := r.match(text[at:]); length > 0 {
			if at > hiddenUntil {
				out.WriteString(plan.Redacted)
			}
			hiddenUntil = max(hiddenUntil, at+length)
		}
		if at >= hiddenUntil {
			out.WriteByte(text[at])
		}
	}
	return strings.ToValidUTF8(out.String(), "\uFFFD")
}

// match returns the length of the longest value at the start of a text. The beginning of a value counts if the text was shortened there.
func (r *Redactor) match(text string) (length int) {
	if len(text) < minLength || !r.starts.Has(text[:minLength]) {
		return 0
	}
	candidates := r.values
	for end := minLength; end <= len(text); end++ {
		candidates = candidates[sort.SearchStrings(candidates, text[:end]):]
		if len(candidates) == 0 || !strings.HasPrefix(candidates[0], text[:end]) {
			break
		}
		rest := strings.TrimPrefix(text[end:], " ")
		shortened := strings.HasPrefix(rest, "...") || strings.HasPrefix(rest, "…")
		if len(candidates[0]) == end || shortened && isUnusual(text[:end]) {
			length = end
		}
	}
	return length
}
