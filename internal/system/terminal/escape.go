// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Escape replaces unsafe characters with visible escapes. It keeps line breaks and tabs. Escaping twice changes
// nothing.
func Escape(text string) string { return replaceUnsafe(text, isSafeOrWhitespace) }

// EscapeLine also escapes line breaks and tabs, for text that must stay on one line.
func EscapeLine(text string) string { return replaceUnsafe(text, isSafe) }

func replaceUnsafe(text string, keep func(rune) bool) string {
	first := firstUnsafe(text, keep)
	if first < 0 {
		return text
	}
	var out strings.Builder
	out.WriteString(text[:first])
	for rest := text[first:]; rest != ""; {
		r, size := utf8.DecodeRuneInString(rest)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&out, `\x%02x`, rest[0])
		case keep(r):
			out.WriteRune(r)
		default:
			out.WriteString(escapeRune(r))
		}
		rest = rest[size:]
	}
	return out.String()
}

// firstUnsafe returns the index of the first character to escape, or -1.
func firstUnsafe(text string, keep func(rune) bool) int {
	for i, r := range text {
		if r == utf8.RuneError {
			if _, size := utf8.DecodeRuneInString(text[i:]); size == 1 {
				return i
			}
		}
		if !keep(r) {
			return i
		}
	}
	return -1
}

// escapeRune returns the visible escape of a character: for ESC that of kubectl, for others that of Go.
func escapeRune(r rune) string {
	if r == '\x1b' {
		return "^["
	}
	return strings.Trim(strconv.QuoteRuneToASCII(r), "'")
}

// isSafeOrWhitespace accepts safe characters, line breaks and tabs.
func isSafeOrWhitespace(r rune) bool { return r == '\n' || r == '\t' || isSafe(r) }

// isSafe accepts the characters that a terminal only displays.
func isSafe(r rune) bool {
	switch {
	case r < utf8.RuneSelf:
		return r >= ' ' && r != '\x7f'
	case r == '\ufe0e' || r == '\ufe0f': // select the text or emoji form of a symbol
		return true
	}
	return !unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}
