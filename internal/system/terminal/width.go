// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"
)

// Width returns the number of terminal columns of an escaped text.
func Width(text string) int {
	columns := 0
	for _, r := range text {
		columns += runeWidth(r)
	}
	return columns
}

func runeWidth(r rune) int {
	switch {
	case r < utf8.RuneSelf:
		return 1
	case unicode.In(r, unicode.Mn, unicode.Me), r >= '\u1160' && r <= '\u11ff': // marks, and vowels that join a Hangul syllable
		return 0
	}
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return 2
	}
	return 1
}

// Truncate shortens a text to a number of columns, with dots for the omitted part. It returns the whole text if columns
// is 0.
func Truncate(text string, columns int) string {
	const dots = "..."
	if columns <= 0 || len(text) <= columns || Width(text) <= columns {
		return text
	}
	if columns <= len(dots) {
		return Prefix(text, columns)
	}
	return Prefix(text, columns-len(dots)) + dots
}

// Prefix returns the longest prefix that fits into a number of columns.
func Prefix(text string, columns int) string {
	for i, r := range text {
		columns -= runeWidth(r)
		if columns < 0 {
			return text[:i]
		}
	}
	return text
}

// Suffix returns the longest suffix that fits into a number of columns.
func Suffix(text string, columns int) string {
	end := len(text)
	for end > 0 {
		r, size := utf8.DecodeLastRuneInString(text[:end])
		columns -= runeWidth(r)
		if columns < 0 {
			break
		}
		end -= size
	}
	// A combining mark without its letter would join the text before it.
	return strings.TrimLeftFunc(text[end:], func(r rune) bool { return runeWidth(r) == 0 })
}

// Pad appends spaces up to a number of columns.
func Pad(text string, columns int) string {
	return text + strings.Repeat(" ", max(columns-Width(text), 0))
}
