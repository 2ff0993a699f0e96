// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

// Metadata is the instance data available to the cloud-config.
type Metadata struct {
	LocalHostname string // the node's host name; also available as hostname
	InstanceID    string // distinguishes this machine from earlier ones of the same name
	// Address is the node's IP address; "" if unknown.
	Address string
	// Platform is the name of the provider; "" for docker.
	Platform string
}

// lookup returns the value of an instance-data expression. Like cloud-init, it accepts standardized keys with and
// without the prefix "v1.", keys of the data source under "ds.meta_data.", and "_" for "-".
func (m Metadata) lookup(expression string) (value string, known bool) {
	key := subscript.ReplaceAllString(expression, ".$1")
	key = strings.ReplaceAll(key, "-", "_")
	for _, prefix := range []string{"ds.meta_data.", "v1."} {
		if rest, found := strings.CutPrefix(key, prefix); found {
			key = rest
			break
		}
	}
	switch key {
	case "local_hostname", "hostname":
		return m.LocalHostname, true
	case "instance_id":
		return m.InstanceID, true
	case "local_ipv4", "local_address":
		return m.Address, m.Address != ""
	case "cloud_name", "platform", "cloud_id":
		return cmp.Or(m.Platform, "docker"), true
	case "region", "availability_zone":
		return "", true
	}
	return "", false
}

var (
	subscript = regexp.MustCompile(`\[\s*["']([\w-]+)["']\s*\]`)
	literal   = regexp.MustCompile(`^(?:'([^'\\]*)'|"([^"\\]*)")$`)
	// literalTag matches an expression that contains only a string literal.
	literalTag = regexp.MustCompile(`^\{\{[-+]?\s*(?:'[^'\\]*'|"[^"\\]*")\s*[-+]?\}\}`)
	rawTag     = regexp.MustCompile(`^\{%([-+]?)\s*raw\s*([-+]?)%\}`)
	endRawTag  = regexp.MustCompile(`\{%([-+]?)\s*endraw\s*([-+]?)%\}`)
)

const jinjaHeader = "## template: jinja"

// renderJinja renders a template if the text starts with the template header. It supports instance data, string
// literals, comments and {% raw %}. All other Jinja is an error that quotes it: ignoring it would cause a failure
// later that is harder to explain.
func renderJinja(text string, metadata Metadata) (string, error) {
	first, _, _ := strings.Cut(text, "\n")
	if !strings.HasPrefix(strings.TrimSpace(first), jinjaHeader) {
		return text, nil
	}
	var out strings.Builder
	rest, line := text, 1
	for {
		at := findTag(rest)
		if at < 0 {
			out.WriteString(rest)
			return out.String(), nil
		}
		before, tagged := rest[:at], rest[at:]
		line += strings.Count(before, "\n")
		value, after, err := renderTag(tagged, metadata)
		if err != nil {
			return "", fmt.Errorf("cloud-config line %d: %w", line, err)
		}
		if strings.HasPrefix(tagged[2:], "-") { // whitespace control
			before = strings.TrimRight(before, " \t\r\n")
		}
		out.WriteString(before)
		out.WriteString(value)
		line += strings.Count(tagged[:len(tagged)-len(after)], "\n")
		rest = after
	}
}

// renderTag renders the tag at the start of text and returns the remaining text.
func renderTag(text string, metadata Metadata) (value, rest string, err error) {
	switch text[:2] {
	case "{#":
		end := strings.Index(text, "#}")
		if end < 0 {
			return "", "", fmt.Errorf("a Jinja comment {# is not closed: write {{ '{#' }} for the characters themselves")
		}
		return "", trimAfterBlock(text[end+2:], text[end-1] == '-'), nil
	case "{%":
		return renderRaw(text)
	}
	end := strings.Index(text, "}}")
	if whole := literalTag.FindString(text); whole != "" {
		end = len(whole) - len("}}") // a literal may contain the closing characters: '}}' or "}}"
	}
	// A closing tag on a later line belongs to another expression.
	if end < 0 || strings.Contains(text[:end], "\n") {
		return "", "", fmt.Errorf("a Jinja expression {{ is not closed on its line: write {{ '{{' }} for the characters themselves")
	}
	inner, rest := text[2:end], text[end+2:]
	if strings.HasSuffix(inner, "-") {
		rest = strings.TrimLeft(rest, " \t\r\n")
	}
	expression := strings.TrimSpace(strings.Trim(inner, "-+"))
	if parts := literal.FindStringSubmatch(expression); parts != nil {
		return parts[1] + parts[2], rest, nil
	}
	value, known := metadata.lookup(expression)
	if !known {
		return "", "", fmt.Errorf("unknown Jinja expression {{ %s }}: use ds.meta_data.local_hostname, ds.meta_data.instance_id or their v1 forms; write {{ '{{' }} for the characters themselves", excerpt(expression))
	}
	return value, rest, nil
}

// excerpt returns enough of a template to find it, for error messages.
func excerpt(text string) string {
	const longest = 60
	text = Redact(text)
	if runes := []rune(text); len(runes) > longest {
		text = string(runes[:longest]) + "..."
	}
	return text
}

// renderRaw returns the text between {% raw %} and {% endraw %} unchanged.
func renderRaw(text string) (value, rest string, err error) {
	open := rawTag.FindStringSubmatch(text)
	if open == nil {
		statement, _, _ := strings.Cut(text, "\n")
		statement, _, closed := strings.Cut(statement, "%}")
		if !closed {
			return "", "", fmt.Errorf("a Jinja statement {%% is not closed on its line: write {{ '{%%' }} for the characters themselves")
		}
		return "", "", fmt.Errorf("the Jinja statement %s%%} is not supported: write it without, or {{ '{%%' }} for the characters themselves", excerpt(statement))
	}
	body := trimAfterBlock(text[len(open[0]):], open[2] == "-")
	end := endRawTag.FindStringSubmatchIndex(body)
	if end == nil {
		return "", "", fmt.Errorf("the Jinja statement {%% raw %%} has no {%% endraw %%}")
	}
	value = body[:end[0]]
	if body[end[2]:end[3]] == "-" {
		value = strings.TrimRight(value, " \t\r\n")
	}
	return value, trimAfterBlock(body[end[1]:], body[end[4]:end[5]] == "-"), nil
}

// trimAfterBlock trims text after a block or comment like Jinja in cloud-init: one line break, or with "-" all white
// space.
func trimAfterBlock(text string, all bool) string {
	if all {
		return strings.TrimLeft(text, " \t\r\n")
	}
	return strings.TrimPrefix(strings.TrimPrefix(text, "\r"), "\n")
}

// findTag returns the position of the next tag, or -1.
func findTag(text string) int {
	for i := 0; i+1 < len(text); i++ {
		if text[i] == '{' && (text[i+1] == '{' || text[i+1] == '%' || text[i+1] == '#') {
			return i
		}
	}
	return -1
}
