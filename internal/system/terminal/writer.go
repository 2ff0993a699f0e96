// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"io"
	"sync"
	"unicode/utf8"
)

// Writer escapes all text that is written to it. It is safe for concurrent use.
type Writer struct {
	out io.Writer

	mu sync.Mutex
	// partial holds the first bytes of an incomplete character.
	partial []byte
}

// NewWriter returns a Writer to out, or out itself if it is one.
func NewWriter(out io.Writer) *Writer {
	if already, ok := out.(*Writer); ok {
		return already
	}
	return &Writer{out: out}
}

// Unwrap returns the underlying writer of a Writer, for output that must not change.
func Unwrap(out io.Writer) io.Writer {
	if escaping, ok := out.(*Writer); ok {
		return escaping.out
	}
	return out
}

// Write writes the escaped text.
func (w *Writer) Write(text []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	whole := append(w.partial, text...)
	end := completeLength(whole)
	w.partial = append([]byte(nil), whole[end:]...)
	if end == 0 {
		return len(text), nil
	}
	if _, err := io.WriteString(w.out, Escape(string(whole[:end]))); err != nil {
		return 0, err
	}
	return len(text), nil
}

// completeLength returns the length without an incomplete character at the end.
func completeLength(text []byte) int {
	for i := len(text) - 1; i >= 0 && i >= len(text)-utf8.UTFMax; i-- {
		if utf8.RuneStart(text[i]) {
			if utf8.FullRune(text[i:]) {
				break
			}
			return i
		}
	}
	return len(text)
}
