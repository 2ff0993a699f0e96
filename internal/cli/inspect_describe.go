// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) describeCommand() *cobra.Command {
	return commandGroup("describe", "Show the state of a cluster, a class or a chart", "  slipway describe cluster demo\n  slipway describe class small",
		t.describeClusterCommand(), t.describeClassCommand(), t.describeChartCommand())
}

func (t *tool) describeClusterCommand() *cobra.Command {
	var flags targetFlags
	options := outline.Options{Findings: true}
	var output tableOrFormat
	var watch bool
	command := &cobra.Command{
		Use:   "cluster NAME",
		Short: "Show the objects of a cluster and their state as a tree",
		Long: `Show the objects of a cluster as a tree, with the number of machines, the condition that matters most
and its age. On a terminal, messages are below their objects; elsewhere, and with -o wide, there is a
column for each value. --watch shows changes until Ctrl-C.`,
		Example: `  slipway describe cluster demo

  # with all conditions of all objects, or of Machines only
  slipway describe cluster demo --show-conditions
  slipway describe cluster demo --show-conditions=Machine

  # follow changes
  slipway describe cluster demo --watch`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			options.Wide = output.format == formatWide
			if options.Wide {
				output.format = formatTable
			}
			if watch && output.format != formatTable {
				return operations.UsageErrorf("--watch does not support -o %s; use only one of them", output.format)
			}
			return t.describeCluster(command.Context(), flags, arguments[0], options, output.format, watch)
		},
		ValidArgsFunction: t.completeClusters(&flags),
	}
	flags.addFlags(command)
	output.addFlag(command)
	f := command.Flags()
	f.BoolVar(&options.Grouping, "grouping", true, "group Machines with the same state")
	f.BoolVar(&options.MachineSets, "show-machinesets", false, "show MachineSets")
	f.StringSliceVar(&options.Conditions, "show-conditions", nil, "show all conditions of all objects, or of the given Kind or Kind/name")
	f.Lookup("show-conditions").NoOptDefVal = "all"
	f.BoolVar(&watch, "watch", false, "show changes until Ctrl-C")
	return command
}

func (t *tool) describeCluster(ctx context.Context, flags targetFlags, name string, options outline.Options, output format, watch bool) error {
	m, cluster, err := t.findCluster(ctx, flags, name, harmlessUse)
	if err != nil {
		return err
	}
	if watch {
		return t.watchTree(ctx, m, cluster, options)
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err != nil {
		return err
	}
	if tree.Cluster == nil {
		return clusterNotFound(cluster.Namespace, name, nil)
	}
	tree.Now = t.now()
	root := outline.New(tree, options)
	if output != formatTable {
		described := newTreeRowOutput(root)
		described.Settings, described.HeldWaves = outline.Settings(tree), outline.HeldWaves(tree)
		return output.print(t.out, described)
	}
	width := terminalWidth(t.out)
	if options.Wide {
		width = 0
	}
	if err := writeTree(t.out, root, t.now(), width); err != nil {
		return err
	}
	return writeSettings(t.out, tree)
}

func writeSettings(out io.Writer, tree clustertree.Tree) error {
	rows, notes := [][]string{{"SETTING", "VALUE", "FROM"}}, []string{}
	for _, setting := range outline.Settings(tree) {
		if setting.State != "" {
			setting.Source += " (" + setting.State + ")"
		}
		rows, notes = append(rows, []string{setting.Field, orDash(setting.Value), setting.Source}), append(notes, setting.Notes...)
	}
	if len(rows) == 1 {
		return nil
	}
	fmt.Fprintln(out)
	err := writeTable(out, rows)
	for _, wave := range outline.HeldWaves(tree) {
		notes = append(notes, wave.Object+": "+wave.Message)
	}
	for _, note := range notes {
		fmt.Fprintf(out, "\n%s\n", terminal.EscapeLine(note))
	}
	return err
}

// treeRowOutput is an outline.Row in JSON and YAML output.
type treeRowOutput struct {
	Name       string             `json:"name"`
	Replicas   string             `json:"replicas,omitempty"`
	Available  string             `json:"available,omitempty"`
	Ready      string             `json:"ready,omitempty"`
	UpToDate   string             `json:"upToDate,omitempty"`
	Condition  *metav1.Condition  `json:"condition,omitempty"`
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	Children   []treeRowOutput    `json:"children,omitempty"`
	Settings   []outline.Setting  `json:"settings,omitempty"`
	HeldWaves  []outline.HeldWave `json:"heldWaves,omitempty"`
}

func newTreeRowOutput(b outline.Row) treeRowOutput {
	d := treeRowOutput{
		Name: b.Title(), Replicas: b.Replicas, Available: b.Available, Ready: b.Ready, UpToDate: b.UpToDate,
		Condition: b.Condition, Conditions: b.Conditions,
	}
	for _, child := range b.Children {
		d.Children = append(d.Children, newTreeRowOutput(child))
	}
	return d
}

// treeRows formats a tree as a table. A message with several lines takes several rows.
func treeRows(root outline.Row, now time.Time) [][]string {
	rows := [][]string{{"NAME", "REPLICAS", "AVAILABLE", "READY", "UP TO DATE", "STATUS", "REASON", "SINCE", "MESSAGE"}}
	return appendTreeRow(rows, root, "", "", now)
}

// maxMessageWidth is the width at which messages wrap, in characters.
const maxMessageWidth = 100

// appendTreeRow appends the rows of an object and its children. prefix precedes its name, under the names of its
// children.
func appendTreeRow(rows [][]string, b outline.Row, lead, under string, now time.Time) [][]string {
	first := []string{lead + b.Title(), b.Replicas, b.Available, b.Ready, b.UpToDate}
	below := under
	if len(b.Children) > 0 {
		below += "│ "
	} else {
		below += "  "
	}
	if b.Condition != nil && b.Condition.Type != "" {
		first = append(first, b.Condition.Type+": "+string(b.Condition.Status), b.Condition.Reason, age(now, b.Condition.LastTransitionTime.Time))
		rows = appendMessage(rows, first, b.Condition.Message, below)
	} else {
		rows = append(rows, first)
	}
	for _, condition := range b.Conditions {
		row := []string{below + "  " + condition.Type, "", "", "", "", string(condition.Status), condition.Reason, age(now, condition.LastTransitionTime.Time)}
		rows = appendMessage(rows, row, condition.Message, below)
	}
	for i, child := range b.Children {
		joint, space := "├─", "│ "
		if i == len(b.Children)-1 {
			joint, space = "└─", "  "
		}
		rows = appendTreeRow(rows, child, under+joint, under+space, now)
	}
	return rows
}

func appendMessage(rows [][]string, row []string, message, below string) [][]string {
	lines := wrapText(message, maxMessageWidth)
	rows = append(rows, append(row, lines[0]))
	for _, line := range lines[1:] {
		rows = append(rows, []string{strings.TrimRight(below, " "), "", "", "", "", "", "", "", line})
	}
	return rows
}
