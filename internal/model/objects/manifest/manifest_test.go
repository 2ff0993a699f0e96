// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
)

const (
	one   = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: one\n"
	two   = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: two\n"
	three = `{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "three"}}`
)

func inUTF16(order binary.AppendByteOrder, text string) string {
	var raw []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		raw = order.AppendUint16(raw, unit)
	}
	return string(raw)
}

func list(items ...string) string {
	return `{"apiVersion": "v1", "kind": "List", "items": [` + strings.Join(items, ",") + `]}`
}

const both = one + "---\n" + two

var windows = strings.ReplaceAll(both, "\n", "\r\n")

// validTexts have the names of their objects.
var validTexts = map[string]struct{ text, want string }{
	"documents":                              {both, "one two"},
	"UTF-8 with a byte order mark":           {byteOrderMark + both, "one two"},
	"UTF-16LE with a byte order mark":        {inUTF16(binary.LittleEndian, byteOrderMark+windows), "one two"},
	"UTF-16BE with a byte order mark":        {inUTF16(binary.BigEndian, byteOrderMark+windows), "one two"},
	"UTF-16LE without a byte order mark":     {inUTF16(binary.LittleEndian, windows), "one two"},
	"UTF-16BE without a byte order mark":     {inUTF16(binary.BigEndian, both), "one two"},
	"CRLF":                                   {windows, "one two"},
	"lone CR":                                {strings.ReplaceAll(both, "\n", "\r"), "one two"},
	"no final line end":                      {strings.TrimSpace(both), "one two"},
	"joined files with byte order marks":     {byteOrderMark + one + "---\n" + byteOrderMark + two, "one two"},
	"a byte order mark before the separator": {one + byteOrderMark + "---\n" + two, "one two"},
	"separators with comments":               {"--- # first\n" + one + "---\t# second\n" + two, "one two"},
	"separators with blanks":                 {"---  \n" + one + "--- \t\n" + two + "---", "one two"},
	"document ends":                          {one + "...\n" + two + "...\n", "one two"},
	"ends and separators":                    {one + "... # end\n---\n" + two, "one two"},
	"a directive":                            {"%YAML 1.2\n---\n" + one, "one"},
	"empty documents":                        {"# license\n---\n\n---\n" + one + "---\n# nothing\n---\nnull\n---\n{}\n---\n" + two, "one two"},
	"dashes in a text":                       {one + "data:\n  a: |\n    ---\n    ...\n  b: ----\n---\n" + two, "one two"},
	"JSON":                                   {three, "three"},
	"JSON over several lines":                {strings.ReplaceAll(three, " ", "\n\t"), "three"},
	"several JSON values":                    {three + three + "\n" + three, "three three three"},
	"JSON and YAML":                          {three + "\n---\n" + one, "three one"},
	"JSON with a comment":                    {three + " # three\n", "three"},
	"JSON with an escape YAML lacks":         {strings.Replace(three, "three", `th\u0072ee","labels":{"a":"\ud83d\ude00"},"uid":"`, 1), "three"},
	"flow style":                             {"{apiVersion: v1, kind: ConfigMap, metadata: {name: one}}\n---\n" + two, "one two"},
	"a List":                                 {list(three, three), "three three"},
	"Lists in Lists":                         {list(three, list(three, list(three)), three), "three three three three"},
	"an empty List":                          {list() + list(three), "three"},
	"a List without items":                   {`{"apiVersion": "v1", "kind": "ConfigMapList", "items": null}` + three, "three"},
	"a List with the kind of its items":      {"apiVersion: v1\nkind: ConfigMapList\nitems:\n- metadata: {name: one}\n- metadata: {name: two}\n", "one two"},
	"anchors and aliases":                    {"apiVersion: v1\nkind: List\nitems:\n- &c {apiVersion: v1, kind: ConfigMap, metadata: &m {name: one}}\n- <<: *c\n  metadata: {<<: *m, name: two}\n", "one two"},
	"nothing":                                {"\n# nothing\n", ""},
	"empty text":                             {"", ""},
}

// Read finds all objects, in whatever encoding and format the text is saved.
func TestRead(t *testing.T) {
	for name, test := range validTexts {
		t.Run(name, func(t *testing.T) {
			content, err := Read([]byte(test.text))
			if err != nil {
				t.Fatal(err)
			}
			var names []string
			for _, object := range content.Objects {
				names = append(names, object.GetName())
			}
			if diff := cmp.Diff(test.want, strings.Join(names, " ")); diff != "" {
				t.Errorf("names (-want +got):\n%s", diff)
			}
			if len(content.Warnings) > 0 {
				t.Errorf("warnings: %q", content.Warnings)
			}
		})
	}
}

// billionLaughs returns a small text whose aliases expand to 9^10 words.
func billionLaughs() string {
	text := "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: one}\na0: &a0 [lol, lol, lol, lol, lol, lol, lol, lol, lol]\n"
	for i := range 9 {
		text += fmt.Sprintf("a%d: &a%d [%s*a%d]\n", i+1, i+1, strings.Repeat(fmt.Sprintf("*a%d, ", i), 8), i)
	}
	return text
}

// invalidTexts have a part of the error message.
var invalidTexts = map[string]struct{ text, want string }{
	"not YAML":                            {one + "---\na: b\n\nc: [\n", "document 2, line 8: invalid YAML or JSON: did not find expected"},
	"indentation":                         {one + "spec:\n  a: b\n c: d\n", "document 1, line 7: invalid YAML or JSON: did not find expected key"},
	"a tab":                               {one + "data:\n\ta: b\n", "document 1, line 6: invalid YAML or JSON: found character that cannot start any token; indent with spaces"},
	"a no-break space":                    {"apiVersion:\u00a0v1\nkind: ConfigMap\n", "replace the no-break space (U+00A0) after the colon"},
	"a Markdown fence":                    {"```yaml\n" + one + "```\n", "document 1, line 1: invalid YAML or JSON: found character that cannot start any token; remove Markdown fences"},
	"an unknown anchor":                   {one + "data: {}\nx: *nobody\ny: z\n", "document 1, line 6: invalid YAML or JSON: unknown anchor 'nobody'"},
	"a quotation without an end":          {"# first\n" + one + "data:\n  a: \"b\n  c: d\n", "document 1, line 7: invalid YAML or JSON: found unexpected end of stream"},
	"two values in flow style":            {"{apiVersion: v1, kind: ConfigMap, metadata: {name: one}}\n{a: b}\n", "document 1, line 2: "},
	"YAML after JSON":                     {three + "\n" + one, "document 2, line 2: "},
	"truncated JSON":                      {three + "\n\n" + three[:40], "document 2, line 3: invalid JSON: unexpected end"},
	"JSON with a missing comma":           {"{\"apiVersion\": \"v1\",\n\"kind\": \"ConfigMap\"\n\"metadata\": {}}", "document 1, line 3: invalid JSON: "},
	"a separator with text":               {one + "--- # fine\n" + two + "--- b: c\n", "document 2, line 10: a line that begins with --- or ... separates documents"},
	"too many dashes":                     {one + "-----\n" + two, "document 1, line 5: a line that begins with ---"},
	"Latin-1":                             {one + "---\n" + two + "data:\n  a: caf\xe9\n", "document 2, line 11: byte 0xE9 is not UTF-8"},
	"NUL":                                 {one + "data:\n  a: \"\x00\"\n", "document 1, line 6: control character U+0000"},
	"NUL in JSON":                         {"\n" + strings.Replace(three, "three", "thr\x00ee", 1), "document 1, line 2: invalid JSON: "},
	"UTF-8 appended to UTF-16":            {inUTF16(binary.LittleEndian, byteOrderMark+one) + "a: b", "document 1, line 5: "},
	"UTF-16 that ends within a character": {inUTF16(binary.BigEndian, byteOrderMark+one) + "x", "document 1, line 5: the text is in UTF-16 and ends within a character"},
	"an unpaired surrogate":               {inUTF16(binary.LittleEndian, byteOrderMark+one) + "\x00\xd8a\x00", "document 1, line 5: the text is in UTF-16 with an incomplete character"},
	"UTF-32":                              {"\xff\xfe\x00\x00a\x00\x00\x00", "the text is in UTF-32"},
	"text":                                {"\n\njust words\n", "document 1, line 3: expected a Kubernetes object, found text"},
	"a comment before JSON":               {"// generated\n" + three, "a comment begins with #"},
	"a list of objects":                   {"[" + three + "]", "document 1, line 1: expected a Kubernetes object, found a list"},
	"no kind":                             {one + "---\n\napiVersion: v1\nmetadata: {name: n}\n", "document 2, line 7: not a Kubernetes object: kind is missing"},
	"no apiVersion":                       {"kind: ConfigMap\nmetadata: {name: n}\n", "document 1, line 1: apiVersion is missing"},
	"an invalid apiVersion":               {"apiVersion: a/b/c\nkind: ConfigMap\nmetadata: {name: n}\n", `document 1, line 1: apiVersion "a/b/c" does not have the form GROUP/VERSION`},
	"no name, and a kind of two lines":    {"apiVersion: v1\nkind: \"A\\nB\\e[2J\"\n", `document 1, line 1: A\nB\x1b[2J has no metadata.name`},
	"no name":                             {"apiVersion: v1\nkind: ConfigMap\n", "document 1, line 1: ConfigMap has no metadata.name"},
	"an item without a name":              {list(three, list(three, `{"apiVersion": "v1", "kind": "ConfigMap"}`)), "document 1, line 1, item 2.2: ConfigMap has no metadata.name"},
	"an item that is not an object":       {list("7"), "document 1, line 1, item 1: expected a Kubernetes object, found a number"},
	"an empty item":                       {list(three, "{}"), "document 1, line 1, item 2: "},
	"a null item":                         {list("null"), "document 1, line 1, item 1: "},
	"a billion laughs":                    {billionLaughs(), "too large after the expansion of aliases"},
	"binary data repeated":                {"a: &a !!binary " + strings.Repeat("aGVsbG8h", 10_000) + "\nb: [" + strings.Repeat("*a, ", 1000) + "]\n", "too large after the expansion of aliases"},
	"an alias within itself":              {one + "data: &a\n  b: *a\n", "document 1, line 5: an alias refers to its own parent"},
	"deep YAML":                           {"a: " + strings.Repeat("[", 1500) + strings.Repeat("]", 1500), "nested more than 1000 levels deep"},
	"deep JSON":                           {`{"a": ` + strings.Repeat("[", 1500) + strings.Repeat("]", 1500) + "}", "nested more than 1000 levels deep"},
	"deep through aliases":                {"a: &a " + strings.Repeat("[", 900) + strings.Repeat("]", 900) + "\nb: " + strings.Repeat("[", 900) + "*a" + strings.Repeat("]", 900), "nested more than 1000 levels deep"},
	"many Lists in Lists":                 {strings.Repeat(`{"apiVersion":"v1","kind":"List","items":[`, 2500) + three + strings.Repeat("]}", 2500), "nested more than 1000 levels deep"},
	"too many objects":                    {strings.Repeat(three, MaxObjects+1), fmt.Sprintf("document %d, line 1: more than %d objects", MaxObjects+1, MaxObjects)},
	"too much text":                       {strings.Repeat(" ", MaxBytes+1), "larger than 32 MiB"},
}

// Errors name the position.
func TestReadErrors(t *testing.T) {
	for name, test := range invalidTexts {
		t.Run(name, func(t *testing.T) {
			content, err := Read([]byte(test.text))
			if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "\n") || len(err.Error()) > 300 {
				t.Errorf("got error %v, want %q (%d objects)", err, test.want, len(content.Objects))
			}
		})
	}
}

// Values are the same as in kubectl: YAML 1.1, integers, and the last of duplicate keys.
func TestReadValues(t *testing.T) {
	want := map[string]any{
		"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"name": "one"},
		"data": map[string]any{"a": true, "b": int64(8), "c": int64(1), "d": "2024-01-01", "e": 1.5, "f": int64(1 << 60), "7": nil, "g": "x y\n"},
	}
	content, err := Read([]byte(one + "data: {a: yes, b: 010, c: 1.0, d: 2024-01-01, e: 1.5, f: 1152921504606846976, 7: ~, g: \"x\n  y\\n\"}\n"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, content.Objects[0].Object); diff != "" {
		t.Errorf("YAML (-want +got):\n%s", diff)
	}
	content, err = Read([]byte(`{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"one"},"data":{"a":true,"b":8,"c":1,"d":"2024-01-01","e":1.5,"f":1152921504606846976,"7":null,"g":"x y\n"}}`))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, content.Objects[0].Object); diff != "" {
		t.Errorf("JSON (-want +got):\n%s", diff)
	}
}

func TestReadWarnsOfDuplicateKeys(t *testing.T) {
	for name, text := range map[string]string{
		"YAML": one + "---\n" + one + "data:\n  a: \"x\"\n  a: \"z\"\n",
		"JSON": one + "---\n\n\n{\"apiVersion\": \"v1\", \"kind\": \"ConfigMap\", \"metadata\": {\"name\": \"one\"},\n\"data\": {\"a\": \"x\",\n\n\n\"a\": \"z\"}}",
	} {
		content, err := Read([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]string{`document 2, line 12: duplicate key "a"; the later value is used`}, content.Warnings); diff != "" {
			t.Errorf("%s: warnings (-want +got):\n%s", name, diff)
		}
		if diff := cmp.Diff(map[string]any{"a": "z"}, content.Objects[1].Object["data"]); diff != "" {
			t.Errorf("%s: data (-want +got):\n%s", name, diff)
		}
	}
	content, err := Read([]byte(one + strings.Repeat("a: b\n", 1000)))
	if err != nil || len(content.Warnings) != maxWarnings+1 || content.Warnings[maxWarnings] != "989 more duplicate keys" {
		t.Errorf("many duplicate keys: %v, %q", err, content.Warnings)
	}
}

// Time and memory are proportional to the size of the text.
func TestReadIsLinear(t *testing.T) {
	cost := func(text string) float64 {
		return testing.AllocsPerRun(1, func() {
			if _, err := Read([]byte(text)); err != nil {
				t.Fatal(err)
			}
		})
	}
	for name, text := range map[string]func(size int) string{
		"documents":   func(size int) string { return strings.Repeat(one+"---\n", size) },
		"JSON values": func(size int) string { return strings.Repeat(three+"\n", size) },
		"items":       func(size int) string { return list(strings.Repeat(three+",", size-1) + three) },
		"Lists in Lists": func(size int) string {
			return strings.Repeat(`{"apiVersion":"v1","kind":"List","items":[`, size/2) + three + strings.Repeat("]}", size/2)
		},
	} {
		if small, large := cost(text(50)), cost(text(800)); large > 20*small {
			t.Errorf("%s: %.0f allocations for 50 and %.0f for 800", name, small, large)
		}
	}
}
