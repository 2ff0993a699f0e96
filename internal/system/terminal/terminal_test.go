// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"bytes"
	"encoding/json"
	"testing"

	yamlnode "go.yaml.in/yaml/v3"
)

func TestEscape(t *testing.T) {
	for text, want := range map[string]string{
		"plain, ünïcode, 漢字, 🚢, e\u0301, ⚠\ufe0f": "plain, ünïcode, 漢字, 🚢, e\u0301, ⚠\ufe0f",
		"two\nlines\tand a tab":                   "two\nlines\tand a tab",
		"\x1b[2J\x1b]0;title\x07":                 `^[[2J^[]0;title\a`,
		"over\rwritten\b\b\x7f\x00\v\f":           `over\rwritten\b\b\x7f\x00\v\f`,
		"\u009b31m \u0085":                        `\u009b31m \u0085`,
		"\u202egnp.exe\u2069 \u200b\ufeff":        `\u202egnp.exe\u2069 \u200b\ufeff`,
		"\u2028 \u3164 \u00ad \U000e0041":         `\u2028 \u3164 \u00ad \U000e0041`,
		"\xff\xc3( \xe2\x82":                      `\xff\xc3( \xe2\x82`,
		"\ufffd":                                  "\ufffd",
	} {
		got := Escape(text)
		if got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
		if again := Escape(got); again != got {
			t.Errorf("%q: escaping twice gives %q", got, again)
		}
	}
	if got, want := EscapeLine("two\nlines\tand a tab"), `two\nlines\tand a tab`; got != want {
		t.Errorf("EscapeLine: got %q, want %q", got, want)
	}
}

// A character may arrive in parts, as from a copied stream.
func TestWriter(t *testing.T) {
	var out bytes.Buffer
	w := NewWriter(&out)
	if NewWriter(w) != w || Unwrap(w) != &out || Unwrap(&out) != &out {
		t.Error("NewWriter or Unwrap returns a wrong writer")
	}
	for _, part := range []string{"a\x1b", "[1m \xe6", "\xbc", "\xa2 \xff", "\xc2", "\x9b"} {
		if n, err := w.Write([]byte(part)); n != len(part) || err != nil {
			t.Errorf("%q: %d, %v", part, n, err)
		}
	}
	if got, want := out.String(), `a^[[1m 漢 \xff\u009b`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWidth(t *testing.T) {
	for text, want := range map[string]int{"": 0, "abc": 3, "漢字": 4, "e\u0301": 1, "🚢": 2, "ﬀ": 1, "한": 2, "\u1112\u1161\u11ab": 2} {
		if got := Width(text); got != want {
			t.Errorf("%q: got %d columns, want %d", text, got, want)
		}
	}
	for _, test := range []struct {
		text    string
		columns int
		want    string
	}{
		{"漢字漢字漢字", 8, "漢字..."}, {"漢字", 4, "漢字"}, {"漢字漢字", 3, "漢"}, {"abcdef", 5, "ab..."}, {"abc", 0, "abc"}, {"e\u0301e\u0301e\u0301", 3, "e\u0301e\u0301e\u0301"},
	} {
		if got := Truncate(test.text, test.columns); got != test.want {
			t.Errorf("%q truncated to %d: got %q, want %q", test.text, test.columns, got, test.want)
		}
	}
	if got := Suffix("a漢e\u0301字", 4); got != "e\u0301字" {
		t.Errorf("Suffix: got %q", got)
	}
	if got := Pad("漢", 4); got != "漢  " {
		t.Errorf("Pad: got %q", got)
	}
}

// JSON and YAML contain no raw unsafe characters, and programs decode the original value.
func TestFormats(t *testing.T) {
	const hostile = "a: \x1b[2J\r\b\x7f \u0085\u009b \u202e \u200b\ufeff \u2028 \U000e0041 # 漢\n- \t\"'"
	value := map[string]any{"k" + hostile: []any{hostile, map[string]any{"plain": "x", "text": "1", "number": 1, "flag": true, "lines": "a\nb\n"}}, "\u202ekey": "\u202e"}
	want := string(mustJSON(t, value))
	for name, format := range map[string]struct {
		encode func(any) ([]byte, error)
		decode func([]byte, any) error
	}{"JSON": {JSON, json.Unmarshal}, "YAML": {YAML, yamlnode.Unmarshal}} {
		text, err := format.encode(value)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if Escape(string(text)) != string(text) {
			t.Errorf("%s has unescaped characters: %q", name, text)
		}
		var back any
		if err := format.decode(text, &back); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, text)
		}
		if got := string(mustJSON(t, back)); got != want {
			t.Errorf("%s has another value:\n%s\n%s", name, got, want)
		}
	}
	plain := map[string]any{"a": []string{"b", "1"}}
	if got, err := YAML(plain); err != nil || string(got) != "a:\n- b\n- \"1\"\n" {
		t.Errorf("plain YAML is %q (%v)", got, err)
	}
}

func mustJSON(t *testing.T, value any) []byte {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return text
}
