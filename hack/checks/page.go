// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// pageFile shows users the table of passes. In each of its tables that ends with verdictColumn, that column is generated.
	pageFile      = "docs/tested.md"
	verdictColumn = "| Last pass |"
	noTest        = "no recorded test"
)

var quoted = regexp.MustCompile("`([^`]+)`")

// readPage returns the page as it is, and with the verdicts of a table.
func (r runner) readPage(l *list, t table) (present, wanted string, _ error) {
	text, err := os.ReadFile(filepath.Join(r.checkout, pageFile))
	if errors.Is(err, fs.ErrNotExist) {
		return "", "", nil
	}
	if err != nil {
		return "", "", err
	}
	wanted, err = withVerdicts(string(text), l, t)
	return string(text), wanted, err
}

// withVerdicts rewrites the last cell of each row from the names that it has in backticks. Some row must name each required shard.
func withVerdicts(page string, l *list, t table) (string, error) {
	lines, named := strings.Split(page, "\n"), map[string]bool{}
	inTable := false
	for i, line := range lines {
		if !inTable || !strings.HasPrefix(line, "|") {
			inTable = strings.HasSuffix(strings.TrimSpace(line), verdictColumn)
			continue
		}
		at := strings.LastIndex(strings.TrimRight(line, "| \r"), "| ")
		if at < 0 { // the line below the head
			continue
		}
		var verdicts []string
		for _, match := range quoted.FindAllStringSubmatch(line[at:], -1) {
			verdict, known := t.verdict(l, match[1])
			if !known {
				return "", fmt.Errorf("%s:%d: %s has no shard or step of the full tier named %q", pageFile, i+1, listFile, match[1])
			}
			verdicts, named[match[1]] = append(verdicts, verdict), true
		}
		if len(verdicts) == 0 {
			verdicts = []string{noTest}
		}
		lines[i] = line[:at] + "| " + strings.Join(verdicts, "; ") + " |"
	}
	for _, s := range l.Shards {
		if s.Required && !named[s.Name] {
			return "", fmt.Errorf("%s: no feature names the required shard `%s` in its last column", pageFile, s.Name)
		}
	}
	return strings.Join(lines, "\n"), nil
}

// verdict describes a row, or all rows of a target of the Makefile.
func (t table) verdict(l *list, name string) (text string, known bool) {
	groups := map[string][]shard{"make ci-full": l.Full, "make release-check": l.release(), "make e2e-long": l.Shards}
	if shards, found := groups[name]; found {
		return fmt.Sprintf("`%s`: %s", name, t.only(shards).summary()), true
	}
	at := slices.IndexFunc(t, func(r row) bool { return r.name == name })
	switch {
	case at < 0:
		return "", false
	case t[at].commit == "":
		return fmt.Sprintf("`%s` **%s**", name, never), true
	}
	return fmt.Sprintf("`%s` %s", name, t[at].ended.UTC().Format(time.DateOnly)), true
}

func (t table) summary() string {
	if missing := len(t.unpassed()); missing > 0 || len(t) == 0 {
		return fmt.Sprintf("**%d of %d parts have never passed**", missing, len(t))
	}
	var minutes float64
	for _, r := range t {
		minutes += r.minutes
	}
	return fmt.Sprintf("all %d parts on or after %s, in %.0f minutes", len(t), t.stalest().ended.UTC().Format(time.DateOnly), minutes)
}
