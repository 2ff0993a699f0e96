// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"io"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

const (
	// minTerminalWidth is the smallest width for the layout, in columns.
	minTerminalWidth = 60
	// minStatusWidth is the minimum width of the column STATUS.
	minStatusWidth = 20
	// maxMessageLines limits messages: some contain the end of a log.
	maxMessageLines = 12
	columnGap       = 2
)

// terminalLine is a row with cells, or a line of a message.
type terminalLine struct {
	// prefix has the lines of the tree before the text.
	prefix, text string
	cells        []string
}

// writeTree prints a tree. For a terminal it prints few columns, with messages below their objects. Width 0 means no
// terminal: all columns, with messages in the last.
func writeTree(out io.Writer, root outline.Row, now time.Time, width int) error {
	if width == 0 {
		return writeTable(out, treeRows(root, now))
	}
	width = max(width, minTerminalWidth)
	lines := []terminalLine{{text: "NAME", cells: []string{"READY", "UP TO DATE", "STATUS", "SINCE"}}}
	lines = appendTerminalLines(lines, root, "", "", now, width)
	_, err := io.WriteString(out, alignColumns(lines, width))
	return err
}

// appendTerminalLines appends the lines of an object and its children. prefix precedes its name, under the names of its
// children.
func appendTerminalLines(lines []terminalLine, b outline.Row, lead, under string, now time.Time, width int) []terminalLine {
	below := under + "  "
	if len(b.Children) > 0 {
		below = under + "│ "
	}
	cells := []string{readyColumn(b), b.UpToDate, "", ""}
	message := ""
	if b.Condition != nil && b.Condition.Type != "" {
		cells[2], cells[3], message = b.Condition.Reason, age(now, b.Condition.LastTransitionTime.Time), b.Condition.Message
	}
	lines = appendText(append(lines, terminalLine{prefix: lead, text: b.Label(), cells: cells}), below, message, width)
	for _, condition := range b.Conditions {
		lines = append(lines, terminalLine{prefix: below + "  ", text: condition.Type, cells: []string{"", "", conditionColumn(condition), age(now, condition.LastTransitionTime.Time)}})
		lines = appendText(lines, below+"    ", condition.Message, width)
	}
	for i, child := range b.Children {
		joint, space := "├─", "│ "
		if i == len(b.Children)-1 {
			joint, space = "└─", "  "
		}
		lines = appendTerminalLines(lines, child, under+joint, under+space, now, width)
	}
	return lines
}

// readyColumn returns the number of ready machines and of desired machines.
func readyColumn(b outline.Row) string {
	if b.Ready == "" || b.Desired == "" {
		return b.Ready
	}
	return b.Ready + "/" + b.Desired
}

// conditionColumn returns the reason of a condition, with the status if it is True.
func conditionColumn(condition metav1.Condition) string {
	if condition.Status == metav1.ConditionTrue || condition.Reason == "" {
		return strings.TrimSpace(string(condition.Status) + " " + condition.Reason)
	}
	return condition.Reason
}

func appendText(lines []terminalLine, lead, message string, width int) []terminalLine {
	if strings.TrimSpace(message) == "" {
		return lines
	}
	wrapped := wrapText(message, max(width-terminal.Width(lead), minTerminalWidth/2))
	if more := len(wrapped) - maxMessageLines; more > 1 {
		wrapped = append(wrapped[:maxMessageLines], fmt.Sprintf("... %d more lines; see all with -o wide", more))
	}
	for _, line := range wrapped {
		lines = append(lines, terminalLine{prefix: lead, text: line})
	}
	return lines
}

// alignColumns aligns the cells. If the lines are too long, it first omits the column UP TO DATE, then truncates
// STATUS, then shortens names in the middle.
func alignColumns(lines []terminalLine, width int) string {
	widths := make([]int, 4)
	names := 0
	for l := range lines {
		line := &lines[l]
		line.text = terminal.EscapeLine(line.text)
		for i, cell := range line.cells {
			line.cells[i] = terminal.EscapeLine(cell)
			widths[i] = max(widths[i], terminal.Width(line.cells[i]))
		}
		if line.cells != nil {
			names = max(names, terminal.Width(line.prefix+line.text))
		}
	}
	needed := func() int {
		total := names
		for _, each := range widths {
			if each > 0 {
				total += columnGap + each
			}
		}
		return total
	}
	if needed() > width {
		widths[1] = 0
	}
	if over := needed() - width; over > 0 {
		shorter := min(over, max(widths[2]-minStatusWidth, 0))
		widths[2] -= shorter
		names -= over - shorter
	}
	var out strings.Builder
	for _, line := range lines {
		if line.cells == nil {
			out.WriteString(strings.TrimRight(terminal.Truncate(line.prefix+line.text, width), " ") + "\n")
			continue
		}
		row := terminal.Pad(line.prefix+shortenMiddle(line.text, names-terminal.Width(line.prefix)), names)
		for i, cell := range line.cells {
			if widths[i] > 0 {
				row += strings.Repeat(" ", columnGap) + terminal.Pad(terminal.Truncate(cell, widths[i]), widths[i])
			}
		}
		out.WriteString(strings.TrimRight(row, " ") + "\n")
	}
	return out.String()
}

// shortenMiddle shortens a name in the middle, where it has the least information.
func shortenMiddle(name string, limit int) string {
	if terminal.Width(name) <= limit || limit < 3 {
		return name
	}
	front := (limit - 1) / 2
	return terminal.Prefix(name, front) + "…" + terminal.Suffix(name, limit-1-front)
}
