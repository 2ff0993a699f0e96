// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// This file writes a small subset of YAML that all parsers read alike. YAML libraries fold lines, quote strings
// in a way that breaks Jinja expressions, and differ in how they write tabs and control characters.

// plainYAMLPattern matches strings that no parser reads as another type, except for reserved words.
var plainYAMLPattern = regexp.MustCompile(`^[A-Za-z/]([A-Za-z0-9/._:-]*[A-Za-z0-9/])?$`)

func isPlainYAML(s string) bool {
	switch strings.ToLower(s) {
	case "y", "n", "yes", "no", "on", "off", "true", "false", "null":
		return false
	}
	return plainYAMLPattern.MatchString(s)
}

// encodeYAMLString returns s as a value after "key: " or "- ", in a block that is indented by indent spaces:
// plain, in double quotes, or as a literal block if quotes or line breaks would need escapes. A Jinja
// expression with a "string" in it works only in a literal block.
func encodeYAMLString(s string, indent int) string {
	if isPlainYAML(s) {
		return s
	}
	if strings.ContainsAny(s, "\n\"\\") && fitsLiteralBlock(s) {
		return literalBlock(s, indent)
	}
	return quoteYAML(s)
}

// isPrintable reports whether YAML allows the character without an escape, by the rules of the strictest known
// parser (PyYAML). Line separators and byte order marks are excluded because parsers differ on them.
func isPrintable(r rune) bool {
	switch {
	case r == '\t', r >= 0x20 && r <= 0x7e, r >= 0xa0 && r <= 0xd7ff, r >= 0xe000 && r <= 0xfffd, r >= 0x10000:
		return r != 0x2028 && r != 0x2029 && r != 0xfeff
	}
	return false
}

// isText reports whether s is UTF-8 without control characters other than tabs and line feeds.
func isText(s string) bool {
	for _, r := range s {
		if r != '\n' && !isPrintable(r) {
			return false
		}
	}
	return utf8.ValidString(s)
}

// fitsLiteralBlock reports whether a literal block preserves s exactly.
func fitsLiteralBlock(s string) bool {
	if !isText(s) || strings.Trim(s, "\n") == "" {
		return false
	}
	// Parsers differ on a blank last line without line feed, and on leading blank lines with more blanks than
	// the block's indentation.
	lines := strings.Split(s, "\n")
	if last := lines[len(lines)-1]; last != "" && strings.Trim(last, " \t") == "" {
		return false
	}
	return strings.Trim(lines[0], " \t") != "" || lines[0] == ""
}

func literalBlock(s string, indent int) string {
	var out strings.Builder
	out.WriteByte('|')
	// Without an indicator, parsers take the blanks of the first line for the block's indentation.
	if s[0] == ' ' || s[0] == '\t' || s[0] == '\n' {
		out.WriteByte('2')
	}
	body := strings.TrimRight(s, "\n")
	switch ends := len(s) - len(body); {
	case ends == 0:
		out.WriteByte('-')
	case ends > 1:
		out.WriteByte('+')
		body = s[:len(s)-1]
	}
	for line := range strings.SplitSeq(body, "\n") {
		out.WriteByte('\n')
		if line != "" {
			out.WriteString(strings.Repeat(" ", indent+2))
			out.WriteString(line)
		}
	}
	return out.String()
}

// quoteYAML returns s in double quotes. Invalid UTF-8 becomes U+FFFD; callers encode binary data as base64.
func quoteYAML(s string) string {
	var out strings.Builder
	out.WriteByte('"')
	for _, r := range s {
		switch {
		case r == '"' || r == '\\':
			out.WriteByte('\\')
			out.WriteRune(r)
		case r == '\n':
			out.WriteString(`\n`)
		case r == '\t':
			out.WriteString(`\t`)
		case isPrintable(r):
			out.WriteRune(r)
		case r <= 0xff:
			fmt.Fprintf(&out, `\x%02x`, r)
		default:
			fmt.Fprintf(&out, `\u%04x`, r)
		}
	}
	out.WriteByte('"')
	return out.String()
}

// encodeYAML returns a JSON tree as YAML, indented by indent spaces. apiVersion, kind and name come first;
// other keys are sorted.
func encodeYAML(tree any, indent int) string {
	pad := strings.Repeat(" ", indent)
	var out strings.Builder
	switch t := tree.(type) {
	case map[string]any:
		for _, key := range slices.SortedFunc(maps.Keys(t), compareKeys) {
			out.WriteString(pad + encodeYAMLKey(key) + ":" + encodeYAMLValue(t[key], indent))
		}
	case []any:
		for _, item := range t {
			switch item.(type) {
			case map[string]any, []any:
				if text := encodeYAML(item, indent+2); text != "" {
					// The dash replaces the indentation of the item's first line.
					out.WriteString(pad + "- " + text[indent+2:])
					continue
				}
			}
			out.WriteString(pad + "-" + encodeYAMLValue(item, indent))
		}
	}
	return out.String()
}

// encodeYAMLValue returns the text after "key:" or "-", including the line feed.
func encodeYAMLValue(value any, indent int) string {
	switch v := value.(type) {
	case string:
		return " " + encodeYAMLString(v, indent) + "\n"
	case bool:
		return " " + strconv.FormatBool(v) + "\n"
	case float64:
		return " " + strconv.FormatFloat(v, 'f', -1, 64) + "\n"
	case map[string]any:
		if len(v) > 0 {
			return "\n" + encodeYAML(v, indent+2)
		}
		return " {}\n"
	case []any:
		if len(v) > 0 {
			return "\n" + encodeYAML(v, indent)
		}
		return " []\n"
	}
	return " null\n"
}

func encodeYAMLKey(key string) string {
	if isPlainYAML(key) && !strings.Contains(key, ":") {
		return key
	}
	return quoteYAML(key)
}

func compareKeys(a, b string) int {
	first := []string{"apiVersion", "kind", "name"}
	rank := func(key string) int {
		if i := slices.Index(first, key); i >= 0 {
			return i
		}
		return len(first)
	}
	if byRank := rank(a) - rank(b); byRank != 0 {
		return byRank
	}
	return strings.Compare(a, b)
}

// encodeDocuments returns YAML documents separated by "---", with sorted keys.
func encodeDocuments(docs ...any) (string, error) {
	out := ""
	for i, doc := range docs {
		text, err := encodeDocument(doc)
		if err != nil {
			return "", err
		}
		if i > 0 {
			out += "---\n"
		}
		out += text
	}
	return out, nil
}

// encodeDocument uses the JSON tags of the types.
func encodeDocument(doc any) (string, error) {
	encoded, err := json.Marshal(doc)
	if err != nil {
		return "", fmt.Errorf("encode kubeadm configuration: %w", err)
	}
	var tree any
	if err := json.Unmarshal(encoded, &tree); err != nil {
		return "", fmt.Errorf("encode kubeadm configuration: %w", err)
	}
	return encodeYAML(tree, 0), nil
}
