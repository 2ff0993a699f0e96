// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestSettingsStayAsTyped(t *testing.T) {
	for text, want := range map[string]map[string]any{
		"TOKEN: 012345670123\nVERSION: 1.30\nANSWER: no\nDAY: 2001-02-03\nBIG: 123456789012345678901234\nHEX: 0x1F # a comment\nno: 1e3\nEMPTY:\n": {
			"TOKEN": "012345670123", "VERSION": "1.30", "ANSWER": "no", "DAY": "2001-02-03", "BIG": "123456789012345678901234", "HEX": "0x1F", "no": "1e3", "EMPTY": nil,
		},
		"{\n\t\"VERSION\": 1.30,\n\t\"list\": [{\"name\": 007}]\n}":    {"VERSION": "1.30", "list": []any{map[string]any{"name": "007"}}},
		"A: 1\nbase: &base {A: 2, B: 010}\n<<: *base\nC: 1\nC: 'null'": {"A": "1", "B": "010", "C": "null", "base": map[string]any{"A": "2", "B": "010"}},
		"# nothing": nil,
	} {
		if got, err := ReadSettings([]byte(text)); err != nil || !cmp.Equal(got, want) {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"[a]", "a: b\n---\nc: d", "a: &a [*a]", "a: b: c"} {
		if got, err := ReadSettings([]byte(text)); err == nil {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func FuzzReadValue(f *testing.F) {
	f.Add([]byte("a: &a {b: [010, 'c']}\n<<: [*a]\n*a : d"))
	f.Fuzz(func(t *testing.T, text []byte) {
		var problem *Error
		if _, err := ReadValue(text); err != nil && !errors.As(err, &problem) {
			t.Errorf("the error has type %T", err)
		}
	})
}
