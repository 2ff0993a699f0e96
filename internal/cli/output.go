// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/slipway-project/slipway/internal/system/files"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// format is the value of --output.
type format string

const (
	formatTable format = ""
	formatJSON  format = "json"
	formatYAML  format = "yaml"
	// formatWide is a table with all columns, independent of the terminal's width.
	formatWide format = "wide"
)

// tableOrFormat is a format that also accepts wide.
type tableOrFormat struct{ format }

func (f *tableOrFormat) addFlag(command *cobra.Command) {
	command.Flags().VarP(f, "output", "o", "output format: json, yaml, or wide for all columns")
	_ = command.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]cobra.Completion{"json", "wide", "yaml"}, cobra.ShellCompDirectiveNoFileComp))
}

// Set implements pflag.Value.
func (f *tableOrFormat) Set(value string) error {
	if value == string(formatWide) {
		f.format = formatWide
		return nil
	}
	if f.format.Set(value) != nil {
		return fmt.Errorf("unknown format %q; use json, yaml or wide", value)
	}
	return nil
}

// Type implements pflag.Value.
func (f *tableOrFormat) Type() string { return "json|yaml|wide" }

func (f *format) addFlag(command *cobra.Command) {
	command.Flags().VarP(f, "output", "o", "output format: json or yaml")
	_ = command.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]cobra.Completion{"json", "yaml"}, cobra.ShellCompDirectiveNoFileComp))
}

func (f *format) String() string { return string(*f) }

// Set implements pflag.Value.
func (f *format) Set(value string) error {
	if value != string(formatJSON) && value != string(formatYAML) {
		return fmt.Errorf("unknown format %q; use json or yaml", value)
	}
	*f = format(value)
	return nil
}

// Type implements pflag.Value.
func (f *format) Type() string { return "json|yaml" }

// print writes a value as JSON or YAML.
func (f *format) print(out io.Writer, value any) error {
	encode := terminal.YAML
	if *f == formatJSON {
		encode = terminal.JSON
	}
	text, err := encode(value)
	if err != nil {
		return fmt.Errorf("encode output: %w", err)
	}
	_, err = terminal.Unwrap(out).Write(text)
	return err
}

// writePrivateFile replaces a file atomically with one that only its owner can read.
func writePrivateFile(path string, text []byte) error {
	if info, statErr := os.Stat(path); statErr == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("--output-file: %s is not a file; choose another path", path)
	}
	// Follow symbolic links, to replace their target.
	if resolved, linkErr := filepath.EvalSymlinks(path); linkErr == nil {
		path = resolved
	}
	if err := files.Replace(path, text, 0o600); err != nil {
		return fmt.Errorf("--output-file: %w; choose a path that you may write to", err)
	}
	return nil
}

// maxCellWidth has room for a kind, a name and a command, and truncates endless text.
const maxCellWidth = 400

// writeTable writes rows in aligned columns; the first row is the heading. Rows may have fewer cells.
func writeTable(out io.Writer, rows [][]string) error { return new(table).write(out, rows) }

// table aligns later rows with earlier ones.
type table struct{ widths []int }

func (t *table) write(out io.Writer, rows [][]string) error {
	cells := make([][]string, len(rows))
	for r, row := range rows {
		for i, cell := range row {
			if i == len(t.widths) {
				t.widths = append(t.widths, 0)
			}
			cell = terminal.Truncate(terminal.EscapeLine(cell), maxCellWidth)
			cells[r] = append(cells[r], cell)
			t.widths[i] = max(t.widths[i], terminal.Width(cell))
		}
	}
	var text strings.Builder
	for _, row := range cells {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(terminal.Pad(cell, t.widths[i]+3))
		}
		text.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
	_, err := io.WriteString(out, text.String())
	return err
}

// truncateLastColumn truncates the last column, which holds messages, to the terminal's width. It leaves the rows
// unchanged if width is 0 (no terminal) or too small.
func truncateLastColumn(rows [][]string, width int) [][]string {
	const least = 20
	last := len(rows[0]) - 1
	room := width
	for i := range last {
		widest := 0
		for _, row := range rows {
			widest = max(widest, terminal.Width(terminal.EscapeLine(row[i])))
		}
		room -= widest + 3
	}
	if width == 0 || room < least {
		return rows
	}
	for _, row := range rows[1:] {
		row[last] = terminal.Truncate(terminal.EscapeLine(row[last]), room)
	}
	return rows
}

// wrapText wraps each line between words and keeps its indentation.
func wrapText(text string, limit int) []string {
	var lines []string
	text = terminal.Escape(strings.ReplaceAll(text, "\t", " "))
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		// Keep a list marker with the first word.
		body := strings.TrimLeft(line, " *")
		lead := line[:len(line)-len(body)]
		indent := strings.Repeat(" ", len(lead))
		words := strings.Split(body, " ")
		current := lead + words[0]
		for _, word := range words[1:] {
			if terminal.Width(current)+1+terminal.Width(word) > limit {
				lines = append(lines, current)
				current = indent + word
			} else {
				current += " " + word
			}
		}
		lines = append(lines, current)
	}
	return lines
}

// age formats the time since at, like kubectl.
func age(now, at time.Time) string {
	if at.IsZero() {
		return ""
	}
	return duration.HumanDuration(now.Sub(at))
}

// sortedList joins sorted names with commas.
func sortedList(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	names = slices.Clone(names)
	slices.Sort(names)
	return strings.Join(names, ", ")
}
