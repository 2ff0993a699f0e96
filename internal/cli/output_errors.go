// SPDX-License-Identifier: Apache-2.0

package cli

import "fmt"

// errorWithHint is an error with a separate line that names the next step.
type errorWithHint struct {
	error
	hint string
}

func (h *errorWithHint) Error() string { return h.error.Error() + "\n" + h.hint }
func (h *errorWithHint) Unwrap() error { return h.error }

// withHint adds a line to an error. All other line breaks in an error come from foreign text.
func withHint(err error, format string, values ...any) error {
	return &errorWithHint{err, fmt.Sprintf(format, values...)}
}

// splitHints separates an error from the lines of withHint, oldest first.
func splitHints(err error) (lines []string, rest error) {
	added, ok := err.(*errorWithHint) //nolint:errorlint // within another error, the line is part of its text
	if !ok {
		return nil, err
	}
	lines, rest = splitHints(added.error)
	return append(lines, added.hint), rest
}
