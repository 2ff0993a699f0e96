// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// watchTree updates the tree of a cluster until the context ends or the Cluster is deleted.
func (t *tool) watchTree(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster, options outline.Options) error {
	key := client.ObjectKeyFromObject(cluster)
	references, err := m.providerReferences(ctx, cluster)
	if err != nil {
		return err
	}
	w, err := m.watchClusterTree(ctx, "", key, clustertree.Kinds(references...))
	if err != nil {
		return ignoreCanceled(ctx, err)
	}
	defer w.close()
	probe := m.newLivenessProbe("", key, t.now)
	printer := &treePrinter{tool: t, key: key, options: options}
	printer.width, printer.height = terminalSize(t.out)
	var redraw time.Duration
	if printer.width > 0 {
		redraw = time.Second // on a terminal, ages change without events
	}
	p := newProgress(t.err, t.now)
	for {
		tree, err := w.next(ctx, probe, p, redraw)
		if err != nil {
			return ignoreCanceled(ctx, err)
		}
		if tree.Cluster == nil {
			p.println("%s.", cmp.Or(move.Whereabouts(ctx, m.client, key), fmt.Errorf("Cluster %s was deleted", key)))
			return nil
		}
		tree.Now = t.now()
		if err := printer.print(tree); err != nil {
			return err
		}
	}
}

// ignoreCanceled returns nil if the context was canceled.
func ignoreCanceled(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// treePrinter prints a tree after each change.
type treePrinter struct {
	tool    *tool
	key     client.ObjectKey
	options outline.Options
	// width and height are the size of the terminal; 0 without a terminal.
	width, height int
	last          *outline.Row
}

// print redraws the tree on a terminal. Elsewhere it prints the tree once, and then only changes.
func (s *treePrinter) print(tree clustertree.Tree) error {
	now := s.tool.now()
	if s.width > 0 {
		// The user may have resized the terminal.
		s.width, s.height = terminalSize(s.tool.out)
		width := s.width
		if s.options.Wide {
			width = 0
		}
		var text bytes.Buffer
		if err := writeTree(&text, outline.New(tree, s.options), now, width); err != nil {
			return err
		}
		heading := fmt.Sprintf("Cluster %s at %s; stop with Ctrl-C", s.key, now.Format(time.TimeOnly))
		_, err := terminal.Unwrap(s.tool.out).Write([]byte(renderScreen(heading, text.String(), s.width, s.height)))
		return err
	}
	// Groups would hide which Machine has changed.
	s.options.Grouping = false
	root := outline.New(tree, s.options)
	if s.last == nil {
		s.last = &root
		return writeTable(s.tool.out, treeRows(root, now))
	}
	for _, change := range treeChanges(*s.last, root) {
		if _, err := fmt.Fprintf(s.tool.out, "%s %s\n", now.Format(time.TimeOnly), terminal.EscapeLine(change)); err != nil {
			return err
		}
	}
	s.last = &root
	return nil
}

// renderScreen returns the text that fills a terminal from its upper left corner.
func renderScreen(heading, text string, width, height int) string {
	lines := append([]string{heading}, strings.Split(strings.TrimSuffix(text, "\n"), "\n")...)
	if room := max(height-1, 2); len(lines) > room {
		left := len(lines) - room + 1
		lines = append(lines[:room-1], fmt.Sprintf("... and %s", phrase.Plural(left, "more line")))
	}
	var out strings.Builder
	out.WriteString("\x1b[H")
	for _, line := range lines {
		out.WriteString(terminal.Truncate(terminal.EscapeLine(line), width) + "\x1b[K\r\n")
	}
	out.WriteString("\x1b[J")
	return out.String()
}

// treeChanges returns a line for each object that has changed.
func treeChanges(before, after outline.Row) []string {
	was, order := rowsByObject(before)
	is, now := rowsByObject(after)
	var changes []string
	for _, name := range now {
		row, known := was[name]
		switch current := rowState(is[name]); {
		case !known:
			changes = append(changes, "new: "+current)
		case rowState(row) != current:
			changes = append(changes, current)
		}
	}
	for _, name := range order {
		if _, exists := is[name]; !exists {
			changes = append(changes, "gone: "+name)
		}
	}
	return changes
}

// rowsByObject returns the rows of objects by "Kind/name", and the names in order.
func rowsByObject(root outline.Row) (rows map[string]outline.Row, order []string) {
	rows = map[string]outline.Row{}
	var visit func(outline.Row)
	visit = func(row outline.Row) {
		if row.Kind != "" {
			name := row.Kind + "/" + row.Name
			rows[name] = row
			order = append(order, name)
		}
		for _, child := range row.Children {
			visit(child)
		}
	}
	visit(root)
	return rows, order
}

// rowState returns a row in one line.
func rowState(b outline.Row) string {
	text := b.Label() + ":"
	// The replicas of a Machine are always 1.
	if b.Replicas != "" && b.Kind != clustertree.MachineKind.Kind {
		text += " " + b.Replicas + " machine"
		if b.Desired != "1" {
			text += "s"
		}
		for _, each := range []struct{ count, state string }{{b.Available, "available"}, {b.Ready, "ready"}, {b.UpToDate, "up to date"}} {
			if each.count != "" {
				text += fmt.Sprintf(", %s %s", each.count, each.state)
			}
		}
		text += ";"
	}
	if b.Condition == nil || b.Condition.Type == "" {
		return strings.TrimRight(text, ":;")
	}
	text += " " + diagnosis.ConditionStatus(*b.Condition)
	if b.Condition.Message != "" {
		text += ": " + phrase.OneLine(b.Condition.Message)
	}
	return text
}
