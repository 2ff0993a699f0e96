// SPDX-License-Identifier: Apache-2.0

// Package manual reads the code in the manual's pages, and follows a page as a reader does. Its tests validate all manifests and
// command lines; CONTRIBUTING.md has the conventions.
package manual

import (
	"regexp"
	"strings"
)

// Block is a fenced block of code.
type Block struct {
	// Line is the number of the first line of Text in the page.
	Line     int
	Language string
	Text     string
}

var (
	openingFence = regexp.MustCompile("^( *)(```+)(\\w*)[^`]*$")
	fileComment  = regexp.MustCompile(`^# ([\w-]+\.ya?ml)\b`)
)

// Parse returns the blocks of a page, and its other text with empty lines in their place.
func Parse(page string) (blocks []Block, prose string) {
	var indent, fence string
	lines := strings.Split(page, "\n")
	for i, line := range lines {
		switch opening := openingFence.FindStringSubmatch(line); {
		case fence == "" && opening == nil:
			continue
		case fence == "":
			indent, fence = opening[1], opening[2]
			blocks = append(blocks, Block{Line: i + 2, Language: opening[3]})
		case strings.TrimSpace(line) == fence:
			fence = ""
		default:
			blocks[len(blocks)-1].Text += strings.TrimPrefix(line, indent) + "\n"
		}
		lines[i] = ""
	}
	return blocks, strings.Join(lines, "\n")
}

// File returns the name in a first line such as "# cluster.yaml", or an empty string.
func (b Block) File() string {
	if match := fileComment.FindStringSubmatch(b.Text); match != nil {
		return match[1]
	}
	return ""
}

// Command is a command line with the output that the page shows.
type Command struct {
	Line   int
	Text   string
	Output string
}

// Commands returns the lines after the prompt "$ ", or all lines of a block without prompts.
func (b Block) Commands() []Command {
	var commands []Command
	hasPrompts, continued := strings.Contains("\n"+b.Text, "\n$ "), false
	for i, line := range strings.Split(strings.TrimSuffix(b.Text, "\n"), "\n") {
		switch text, prompted := strings.CutPrefix(line, "$ "); {
		case continued:
			last := &commands[len(commands)-1]
			last.Text = strings.TrimSuffix(last.Text, `\`) + strings.TrimSpace(line)
		case prompted || !hasPrompts:
			commands = append(commands, Command{Line: b.Line + i, Text: text})
		default:
			if len(commands) > 0 {
				commands[len(commands)-1].Output += line + "\n"
			}
			continue
		}
		continued = strings.HasSuffix(line, `\`)
	}
	return commands
}
