// SPDX-License-Identifier: Apache-2.0

// Package shell quotes text for shells.
package shell

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/system/terminal"
)

// Words is a part of a command that is already quoted.
type Words string

// Command builds a command that a user can paste. It quotes string values, so that the shell reads each as one
// word and runs nothing in it. It inserts values of type Words unchanged.
func Command(format string, values ...any) string {
	values = slices.Clone(values)
	for i, value := range values {
		if text, ok := value.(string); ok {
			values[i] = Quote(text)
		}
	}
	return fmt.Sprintf(format, values...)
}

// unquotedWord matches words that need no quotes in any shell.
var unquotedWord = regexp.MustCompile(`^[A-Za-z0-9_@%+:,./-]+$`)

// Literal quotes a text as one word of a script for any POSIX shell. Control characters stay as they are.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// Quote quotes a text as one word of a command that is printed for a user, if it needs quotes.
func Quote(text string) string {
	switch {
	case unquotedWord.MatchString(text):
		return text
	case terminal.EscapeLine(text) == text:
		return Literal(text)
	}
	// bash and zsh decode octal escapes between these quotes, so no control character is printed.
	var out strings.Builder
	for i := range len(text) {
		switch b := text[i]; {
		case b == '\'' || b == '\\':
			out.WriteString(`\` + string(b))
		case b >= ' ' && b < 0x7f:
			out.WriteByte(b)
		default:
			fmt.Fprintf(&out, `\%03o`, b)
		}
	}
	return "$'" + out.String() + "'"
}
