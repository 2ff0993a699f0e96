// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\ufeff"

// decodeText returns the text in UTF-8 with line feeds. It detects UTF-16 by the byte order mark or by a zero byte in
// the first character, which is ASCII in any manifest.
func decodeText(raw []byte) (string, error) {
	var text string
	switch {
	case bytes.HasPrefix(raw, []byte{0xff, 0xfe, 0, 0}), bytes.HasPrefix(raw, []byte{0, 0, 0xfe, 0xff}):
		return "", &Error{Problem: "the text is in UTF-32; save it in UTF-8"}
	case bytes.HasPrefix(raw, []byte{0xff, 0xfe}), len(raw) > 1 && raw[0] != 0 && raw[1] == 0:
		decoded, err := decodeUTF16(raw, binary.LittleEndian)
		if err != nil {
			return "", err
		}
		text = decoded
	case bytes.HasPrefix(raw, []byte{0xfe, 0xff}), len(raw) > 1 && raw[0] == 0 && raw[1] != 0:
		decoded, err := decodeUTF16(raw, binary.BigEndian)
		if err != nil {
			return "", err
		}
		text = decoded
	default:
		text = string(raw)
	}
	text = normalizeLineEnds(text)
	if at := firstInvalid(text); at >= 0 {
		return "", errorAt(text, at, "byte 0x%02X is not UTF-8, so the text may be in Latin-1 or Windows-1252; save it in UTF-8", text[at])
	}
	return text, nil
}

func normalizeLineEnds(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
}

func decodeUTF16(raw []byte, order binary.ByteOrder) (string, error) {
	units := make([]uint16, len(raw)/2)
	for i := range units {
		units[i] = order.Uint16(raw[2*i:])
	}
	text := string(utf16.Decode(units))
	if half := firstUnpairedSurrogate(units); half >= 0 {
		return "", errorAt(text, len(string(utf16.Decode(units[:half]))), "the text is in UTF-16 with an incomplete character here; save it in UTF-8")
	}
	if len(raw)%2 != 0 {
		return "", errorAt(text, len(text), "the text is in UTF-16 and ends within a character, for example because a program appended UTF-8; save all of it in UTF-8")
	}
	return text, nil
}

// firstUnpairedSurrogate returns the index of the first UTF-16 surrogate without its partner; -1 for none.
func firstUnpairedSurrogate(units []uint16) int {
	for i := 0; i < len(units); i++ {
		if !utf16.IsSurrogate(rune(units[i])) {
			continue
		}
		if i+1 == len(units) || utf16.DecodeRune(rune(units[i]), rune(units[i+1])) == utf8.RuneError {
			return i
		}
		i++
	}
	return -1
}

// firstInvalid returns the index of the first byte that is not UTF-8; -1 for none.
func firstInvalid(text string) int {
	if utf8.ValidString(text) {
		return -1
	}
	for at := 0; at < len(text); {
		letter, size := utf8.DecodeRuneInString(text[at:])
		if letter == utf8.RuneError && size == 1 {
			return at
		}
		at += size
	}
	return -1
}

// firstUnprintable returns the index of the first character that YAML does not allow, such as NUL; -1 for none.
func firstUnprintable(text string) int {
	return strings.IndexFunc(text, func(letter rune) bool {
		switch {
		case letter == '\t', letter == '\n', letter == 0x85:
			return false
		case letter < ' ', letter >= 0x7f && letter < 0xa0, letter == 0xfeff, letter == 0xfffe, letter == 0xffff:
			return true
		}
		return false
	})
}

// document is one of several documents in a text. It is not empty.
type document struct {
	text string
	// line is its first line in the whole text.
	line int
}

// splitDocuments splits a text into documents: "---" starts one and "..." ends one.
func splitDocuments(text string) ([]document, error) {
	var found []document
	begin, at, number, first := 0, 0, 1, 1
	finish := func() {
		part := document{strings.TrimPrefix(text[begin:at], byteOrderMark), first}
		if !part.isEmpty() {
			found = append(found, part)
		}
	}
	for line := range strings.Lines(text) {
		ends, problem := isSeparator(line)
		if problem != "" {
			return nil, &Error{Document: len(found) + 1, Line: number, Problem: problem}
		}
		if ends {
			finish()
			begin, first = at+len(line), number+1
		}
		at += len(line)
		number++
	}
	finish()
	return found, nil
}

// isSeparator reports whether a line separates documents. Kubernetes' reader splits at every line that begins with
// "---", so other such lines are an error.
func isSeparator(line string) (ends bool, problem string) {
	line = strings.TrimSuffix(strings.TrimPrefix(line, byteOrderMark), "\n")
	after, found := strings.CutPrefix(line, "---")
	if !found {
		after, found = strings.CutPrefix(line, "...")
		found = found && (after == "" || after[0] == ' ' || after[0] == '\t')
	}
	if !found {
		return false, ""
	}
	after = strings.TrimSpace(after)
	if after != "" && after[0] != '#' {
		return false, "a line that begins with --- or ... separates documents; only a comment may follow"
	}
	return true, ""
}

// isEmpty reports whether the document has only blank lines, comments and the %YAML directive.
func (d document) isEmpty() bool {
	for line := range strings.Lines(d.text) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' && !strings.HasPrefix(line, "%YAML") {
			return false
		}
	}
	return true
}
