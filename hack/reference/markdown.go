// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"regexp"
	"strings"
)

// page is Markdown text. Each block starts with an empty line.
type page struct{ strings.Builder }

func (p *page) block(format string, arguments ...any) {
	fmt.Fprintf(p, "\n"+format+"\n", arguments...)
}

func (p *page) codeBlock(text string) { p.block("```\n%s\n```", strings.Trim(text, "\n")) }

// table starts a table; row continues it.
func (p *page) table(titles ...string) {
	p.block("| %s |\n%s|", strings.Join(titles, " | "), strings.Repeat("|---", len(titles)))
}

func (p *page) row(cells ...string) {
	p.WriteString("|")
	for _, cell := range cells {
		p.WriteString(" " + strings.ReplaceAll(cell, "|", `\|`) + " |") // also in code, a bar would end the cell
	}
	p.WriteString("\n")
}

// markup matches a span of code, or a character with a meaning in Markdown. An underscore inside a word has none.
var markup = regexp.MustCompile("`[^`]+`|[`*<\\[\\\\~$]|\\b_|_\\b")

// prose returns plain text as one line of Markdown. Spans of code stay as they are.
func prose(text string) string {
	return markup.ReplaceAllStringFunc(strings.Join(strings.Fields(text), " "), func(found string) string {
		if len(found) > 1 {
			return found
		}
		return `\` + found
	})
}

func code(text string) string { return "`" + text + "`" }

func codeList(texts []string) string {
	if len(texts) == 0 {
		return ""
	}
	return code(strings.Join(texts, "`, `"))
}

var notInAnchors = regexp.MustCompile(`[^\w -]`)

// anchor returns the fragment that GitHub gives to a heading.
func anchor(heading string) string {
	return "#" + strings.ReplaceAll(notInAnchors.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}
