// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/system/files"
)

const (
	tableFile = "test/passed.txt"
	tableHead = `# The last commit on which each shard and each step of the full tier has passed. Only hack/checks writes this file; commit its changes.
# After a conflict, keep either side. make gen adds the rows of new shards.
`
	never     = "never"
	rowFormat = "%-24s %-13s %-21s %s\n"
)

// table has a row for each shard and each step of the full tier.
type table []row

// row has no commit if its shard has never passed.
type row struct {
	name, commit string
	ended        time.Time
	minutes      float64
}

// readTable returns the rows of the list. It reads the user's checkout, whose table may be newer than the committed one.
func (r runner) readTable(l *list) (table, error) {
	text, err := os.ReadFile(filepath.Join(r.checkout, tableFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	rows := map[string]row{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		isRow := len(fields) > 0 && fields[0][0] != '#' && fields[0] != "NAME"
		neverRan := len(fields) == 2 && fields[1] == never
		if !isRow || neverRan {
			continue
		}
		read, ended := row{}, ""
		_, errLine := fmt.Sscan(line, &read.name, &read.commit, &ended, &read.minutes)
		if read.ended, err = time.Parse(time.RFC3339, ended); err != nil || errLine != nil {
			return nil, fmt.Errorf("%s has the damaged line %q; restore the file with Git", tableFile, strings.TrimSpace(line))
		}
		rows[read.name] = read
	}
	var t table
	for _, name := range namesOf(l.all()) {
		found := rows[name]
		found.name = name
		t = append(t, found)
	}
	return t, nil
}

// updateTable writes the rows of the list, with these new ones, and their verdicts.
func (r runner) updateTable(l *list, passed ...row) error {
	t, err := r.readTable(l)
	if err != nil {
		return err
	}
	for _, newer := range passed {
		if at := slices.IndexFunc(t, func(old row) bool { return old.name == newer.name }); at >= 0 && newer.ended.After(t[at].ended) {
			t[at] = newer
		}
	}
	if err := files.Replace(filepath.Join(r.checkout, tableFile), t.format(), 0o644); err != nil {
		return err
	}
	present, wanted, err := r.readPage(l, t)
	if err != nil || present == wanted {
		return err
	}
	return files.Replace(filepath.Join(r.checkout, pageFile), []byte(wanted), 0o644)
}

// checkTable fails if updateTable would change a file.
func (r runner) checkTable(l *list) error {
	t, err := r.readTable(l)
	if err != nil {
		return err
	}
	present, wanted, err := r.readPage(l, t)
	if err != nil {
		return err
	}
	if rows, _ := os.ReadFile(filepath.Join(r.checkout, tableFile)); present != wanted || !bytes.Equal(rows, t.format()) {
		return fmt.Errorf("%s or %s is outdated; run make gen", tableFile, pageFile)
	}
	return nil
}

// format has fixed widths, so that a pass changes one line.
func (t table) format() []byte {
	text := bytes.NewBufferString(tableHead)
	fmt.Fprintf(text, rowFormat, "NAME", "COMMIT", "ENDED", "MINUTES")
	for _, row := range t {
		if row.commit == "" {
			fmt.Fprintf(text, "%-24s %s\n", row.name, never)
		} else {
			fmt.Fprintf(text, rowFormat, row.name, row.commit, row.ended.UTC().Format(time.RFC3339), fmt.Sprintf("%.1f", row.minutes))
		}
	}
	return text.Bytes()
}

// stalest returns the first row that has never passed, or else the one with the oldest pass.
func (t table) stalest() row {
	return slices.MinFunc(t, func(a, b row) int { return a.ended.Compare(b.ended) })
}

// only returns the rows of some shards.
func (t table) only(shards []shard) table {
	return slices.DeleteFunc(slices.Clone(t), func(r row) bool { return !slices.Contains(namesOf(shards), r.name) })
}

// unpassed returns the names of the rows that have never passed.
func (t table) unpassed() (names []string) {
	for _, r := range t {
		if r.commit == "" {
			names = append(names, r.name)
		}
	}
	return names
}

func (t table) printAge(out io.Writer) {
	if len(t) > 0 {
		fmt.Fprintf(out, "%d of the %d parts of make release-check have never passed; %s has waited longest.\n", len(t.unpassed()), len(t), t.stalest())
	}
}

func (r row) String() string {
	if r.commit == "" {
		return r.name
	}
	return fmt.Sprintf("%s (last passed on %s, %s)", r.name, r.commit, r.ended.Format(time.DateOnly))
}
