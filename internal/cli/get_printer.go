// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/system/terminal"
)

// formatName is one name on each line.
const formatName format = "name"

var listFormats = []string{"json", "yaml", "wide", "name"}

// listFormat is the value of --output for lists.
type listFormat struct{ format }

func (f *listFormat) addFlag(command *cobra.Command) {
	command.Flags().VarP(f, "output", "o", "output format: json, yaml, wide for all columns, or name")
	_ = command.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(listFormats, cobra.ShellCompDirectiveNoFileComp))
}

// Set implements pflag.Value.
func (f *listFormat) Set(value string) error {
	if !slices.Contains(listFormats, value) {
		return fmt.Errorf("unknown format %q; use json, yaml, wide or name", value)
	}
	f.format = format(value)
	return nil
}

// Type implements pflag.Value.
func (f *listFormat) Type() string { return strings.Join(listFormats, "|") }

func (f *format) isTable() bool { return *f == formatTable || *f == formatWide }

func (f *format) isData() bool { return *f == formatJSON || *f == formatYAML }

// listEntry is an item of a list in all formats. Its version changes with its value.
type listEntry struct {
	key, name, version string
	cells              []string
	value              any
}

// listPrinter prints entries that are new, or have changed in a way that the format shows.
type listPrinter struct {
	out, err io.Writer
	output   format
	table    table
	heading  []string
	printed  map[string]listEntry
}

func (t *tool) newListPrinter(output format) *listPrinter {
	return &listPrinter{out: t.out, err: t.err, output: output, printed: map[string]listEntry{}}
}

// replace is update for a complete list.
func (p *listPrinter) replace(heading []string, entries []listEntry) error {
	gone := maps.Clone(p.printed)
	for _, entry := range entries {
		delete(gone, entry.key)
	}
	for _, key := range slices.Sorted(maps.Keys(gone)) {
		if err := p.remove(key); err != nil {
			return err
		}
	}
	return p.update(heading, entries)
}

func (p *listPrinter) update(heading []string, entries []listEntry) (err error) {
	var rows [][]string
	for _, entry := range entries {
		before, known := p.printed[entry.key]
		p.printed[entry.key] = entry
		switch {
		case p.output == formatName && !known:
			_, err = fmt.Fprintln(p.out, terminal.EscapeLine(entry.name))
		case p.output.isData() && (!known || before.version != entry.version):
			if p.output == formatYAML {
				fmt.Fprintln(p.out, "---")
			}
			err = p.output.print(p.out, entry.value)
		case p.output.isTable() && !sameExceptAge(heading, before.cells, entry.cells):
			rows = append(rows, entry.cells)
		}
		if err != nil {
			return err
		}
	}
	if len(rows) > 0 && !slices.Equal(p.heading, heading) {
		p.heading, rows = heading, slices.Insert(rows, 0, heading)
	}
	return p.table.write(p.out, rows)
}

// remove keeps its note out of the formats for programs.
func (p *listPrinter) remove(key string) error {
	entry, known := p.printed[key]
	if !known {
		return nil
	}
	delete(p.printed, key)
	if p.output.isTable() {
		return p.table.write(p.out, [][]string{append(entry.cells, "(removed)")})
	}
	fmt.Fprintln(p.err, terminal.EscapeLine(entry.name)+" (removed)")
	return nil
}

func sameExceptAge(heading, before, after []string) bool {
	for i, title := range heading {
		if len(before) != len(after) || title != "AGE" && before[i] != after[i] {
			return false
		}
	}
	return true
}

// selectColumns takes rows that start with the namespace and end with the columns of -o wide. It also fills empty cells.
func selectColumns(rows [][]string, narrow int, withNamespace, wide bool) [][]string {
	for i, row := range rows {
		for j := range row {
			row[j] = orDash(row[j])
		}
		if !wide {
			rows[i] = rows[i][:narrow]
		}
		if !withNamespace {
			rows[i] = rows[i][1:]
		}
	}
	return rows
}

func orDash(text string) string { return cmp.Or(text, "-") }
