// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/slipway-project/slipway/internal/model/safety/replay"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// describeResult returns the words for the state of a result, and whether it is the one that the command asks for.
func (f *moveFlags) describeResult(result move.Result) (words string, wanted bool) {
	switch {
	case result.State == move.Interrupted && f.rollback && f.dryRun && result.Problem == nil:
		return "can be rolled back", true
	case result.State == move.Interrupted:
		return "interrupted", false
	case result.State == move.Stayed:
		return "stays", false
	case result.State == move.RolledBack && !f.rollback:
		return "stays, rolled back", false
	case result.State == move.RolledBack && result.Copy:
		words = "its paused copy is deleted"
	case result.State == move.RolledBack:
		words = "rolled back"
	case result.State == move.Movable:
		words = "can move"
	default:
		words = "moved"
	}
	return words, result.Problem == nil
}

// countResults returns the number of results in a state, and of their objects.
func countResults(report move.Report, state move.State) (results, objects int) {
	for _, result := range report.Results {
		if result.State == state {
			results, objects = results+1, objects+len(result.Objects)
		}
	}
	return results, objects
}

// printMoveReport prints a line for each cluster, and for each other object that moves on its own, such as a free Host.
func printMoveReport(out io.Writer, flags moveFlags, report move.Report) {
	line := func(format string, values ...any) {
		fmt.Fprintln(out, terminal.EscapeLine(fmt.Sprintf(format, values...)))
	}
	list := func(heading string, objects []move.Ref) {
		if heading != "" && len(objects) > 0 {
			line("%s", heading)
		}
		for _, object := range objects {
			line("  %s", object)
		}
	}
	for _, result := range report.Results {
		words, _ := flags.describeResult(result)
		if result.Problem != nil {
			words += ": " + phrase.OneLine(result.Problem.Error())
		}
		line("%s: %s", result.Root, words)
		if flags.dryRun {
			list("", result.Objects)
		}
	}
	if flags.dryRun {
		list("Shared objects, which are copied and also stay in the source:", report.Shared)
	}
	list("Objects that stay in the source and are not copied:", report.Left)
	if len(report.Withdrawn) > 0 && !flags.dryRun {
		line("The import %s.", replay.Report(report.Withdrawn))
	}
	for _, text := range moveSummary(flags, report) {
		line("%s", text)
	}
}

func moveSummary(flags moveFlags, report move.Report) []string {
	moved, objects := countResults(report, move.Moved)
	resumed := slices.ContainsFunc(report.Results, func(result move.Result) bool { return result.State == move.RolledBack && !result.Copy })
	shared := phrase.Plural(len(report.Shared), "shared object")
	switch {
	case flags.rollback && flags.to == "" && resumed:
		return []string{"Their copies were not removed. Do not import the clusters that were rolled back from a file of this move, or resume them in its target."}
	case flags.rollback || len(report.Results) == 0:
		return nil
	case flags.dryRun:
		_, objects = countResults(report, move.Movable)
		return []string{fmt.Sprintf("%s would move, and %s would be copied. Nothing was changed.", phrase.Plural(objects, "object"), shared)}
	case moved == 0:
		return nil
	}
	lines := []string{fmt.Sprintf("Moved %s, and copied %s.", phrase.Plural(objects, "object"), shared)}
	if flags.fromFile != "" {
		return append(lines, "Do not import the moved clusters again: two management clusters would act on the same machines.")
	}
	lines = append(lines, "Earlier backups of the source still contain the moved clusters, and a restored one would act on their machines too. "+
		"Make a new one now, and stop GitOps tools from applying these clusters to the source.")
	if flags.toFile == "" {
		return lines
	}
	importCommand := "  slipway move --from-file %s --key KEY-FILE"
	if moved < len(report.Results) { // the file may have outdated copies of the others
		importCommand = "  slipway move MOVED-CLUSTER -n NAMESPACE --from-file %s --key KEY-FILE"
	}
	return append(lines,
		fmt.Sprintf("%s is now the only copy of the moved clusters, and only its key can read it. Keep both safe.", flags.toFile),
		"Nothing manages these clusters until you import them. Import them only once, into one management cluster:",
		shell.Command(importCommand, flags.toFile))
}

// nothingToMove keeps a command without any cluster from looking like a successful move.
func nothingToMove(flags moveFlags, report move.Report) string {
	switch {
	case flags.rollback:
		return "There is no interrupted move to roll back."
	case len(report.Shared) > 0 && !flags.dryRun:
		return fmt.Sprintf("There are no clusters to move. Copied %s.", phrase.Plural(len(report.Shared), "shared object"))
	}
	return "There are no clusters to move."
}

// moveError returns an error with the next commands, unless the move is complete. stopped is the error of the whole move.
func moveError(flags moveFlags, report move.Report, stopped error) error {
	failed := len(slices.DeleteFunc(slices.Clone(report.Results), func(result move.Result) bool {
		_, wanted := flags.describeResult(result)
		return wanted
	}))
	interrupted, _ := countResults(report, move.Interrupted)
	switch {
	case stopped == nil && failed == 0:
		return nil
	case stopped != nil && len(report.Results) == 0 && !errors.Is(stopped, context.Canceled): // it has not begun
		return stopped
	case stopped != nil:
		return withNextMoves(stopped, flags, !flags.dryRun || interrupted > 0)
	}
	outcome := "did not move"
	if flags.rollback {
		outcome = "cannot be rolled back"
	} else if flags.dryRun {
		outcome = "cannot move"
	}
	return withNextMoves(fmt.Errorf("%d of %d %s; see the reasons above", failed, len(report.Results), outcome), flags, interrupted > 0)
}

// withNextMoves adds the next commands. unfinished means that clusters may be paused or fenced.
func withNextMoves(err error, flags moveFlags, unfinished bool) error {
	hasFile := !flags.rollback && isRegularFile(flags.toFile)
	if flags.rollback && unfinished && flags.to != "" {
		err = withHint(err, "To complete the move instead: %s", flags.without("rollback").without("force").without("yes").commandLine())
	}
	switch {
	case flags.rollback, !unfinished && (!hasFile || flags.dryRun):
		return withHint(err, "To try again: %s", flags.commandLine())
	case !unfinished:
		return withHint(err, "To try again, with another file: %s --to-file NEW-FILE", flags.without("to-file").commandLine())
	}
	again, key := flags.without("dry-run").commandLine(), ""
	if hasFile {
		err = withHint(err, "Keep %s and its key: it may already be the only copy of clusters.", flags.toFile)
		if flags.key == "" {
			key = " --key KEY-FILE"
		}
	}
	if err = withHint(err, "To continue: %s%s", again, key); flags.fromFile != "" {
		return err
	}
	return withHint(err, "To undo:     %s --rollback", again)
}
