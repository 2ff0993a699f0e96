// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/operations/management/reset"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

type resetFlags struct {
	reset.Options
	yes, dryRun bool
}

func (t *tool) resetCommand() *cobra.Command {
	var flags resetFlags
	command := &cobra.Command{
		Use:   "reset",
		Short: "Remove the management cluster on this machine, with its containers and data",
		Long: `Remove the management cluster of slipway up, whether it runs or not: its clusters of containers and in memory,
their volumes and networks, and its data. The command lists them and asks first. It ignores $KUBECONFIG.

It refuses if that would leave something without management: a cluster on hosts or in a cloud, a Host that is
assigned to a Machine, or a cluster whose move is unfinished.

Clusters that have moved away, backups, snapshots, images, the cache and your own files stay. After an
interruption, repeat the command.`,
		Example: `  slipway reset --dry-run
  slipway reset`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error { return t.reset(command.Context(), flags) },
	}
	addHomeFlag(command, &flags.Home)
	command.Flags().BoolVar(&flags.yes, "yes", false, "do not ask for confirmation")
	command.Flags().BoolVar(&flags.dryRun, "dry-run", false, "only list, and change nothing")
	command.Flags().BoolVar(&flags.Orphan, "orphan", false, "do not check for clusters on hosts or in clouds; their machines keep running without management")
	return command
}

func (t *tool) reset(ctx context.Context, flags resetFlags) error {
	plan, err := reset.Inspect(ctx, flags.Options)
	if err != nil {
		return err
	}
	if !plan.Exists() {
		fmt.Fprintf(t.out, "Nothing to remove: %s contains no management cluster.\n", plan.Home)
		return nil
	}
	t.printReset(plan, flags.Orphan)
	refusal := plan.Refusal()
	switch {
	case flags.dryRun:
		if refusal != nil {
			fmt.Fprintln(t.out, "The command would refuse: "+indentFollowingLines(refusal.Error()))
		}
		return nil
	case refusal != nil:
		return refusal
	case !flags.yes:
		ask := t.newPrompt(ctx)
		if ask == nil {
			return errors.New("there is no terminal to ask; pass --yes")
		}
		if confirmed, err := ask.confirm(terminal.EscapeLine(plan.Question())); !confirmed {
			return errors.Join(err, errors.New("it was not confirmed"))
		}
	}
	p := newProgress(t.err, t.now)
	reportHeldClaims(ctx, p, plan.Home) // nothing is left to read afterwards
	if err := plan.Apply(ctx, p.start); err != nil {
		p.failed()
		return err
	}
	p.done("")
	p.println("Removed the management cluster in %s.", plan.Home)
	if len(plan.OtherFiles) > 0 {
		p.println("Kept the directory, because it contains other files. Move them before the next slipway up.")
	}
	if plan.Service != "" {
		p.println("Its service creates an empty one at its next start. To prevent that: %s", shell.Command("sudo systemctl disable --now %s", plan.Service))
	}
	return nil
}

func (t *tool) printReset(plan *reset.Plan, orphan bool) {
	row := func(title string, names ...string) {
		text := terminal.EscapeLine(strings.Join(names, ", "))
		if text == "" {
			return
		}
		for _, line := range wrapText(text, 100) {
			fmt.Fprintf(t.out, "  %-16s%s\n", title, line)
			title = ""
		}
	}
	if protected := plan.ProtectedText(); protected != "" {
		fmt.Fprintf(t.out, "Deletion protection does not stop a reset: it removes %s.\n\n", terminal.EscapeLine(protected))
	}
	fmt.Fprintf(t.out, "A reset removes the management cluster in %s, with all its objects and Secrets:\n", plan.Home)
	row("Clusters", plan.ClusterNames()...)
	row("Containers", plan.Engine.Containers...)
	row("Volumes", slices.Concat(plan.Engine.Volumes, plan.Engine.Records)...)
	row("Networks", plan.Engine.Networks...)
	row("Files", plan.Files...)
	for _, secret := range plan.SnapshotKeys {
		row("Key", "Secret "+secret+"; no snapshot or volume backup opens without it, so first run: slipway backup FILE")
	}
	fmt.Fprintln(t.out, "It keeps:")
	row("Moved clusters", plan.Engine.Moved...)
	if orphan {
		row("Machines", "all on hosts and in clouds, without management")
	}
	if plan.ID == "" {
		row("Containers", "all, because the directory has no id to find them by")
	}
	row("Backups", plan.BackupFolder)
	row("Snapshots", plan.SnapshotStores...)
	row("Other files", plan.OtherFiles...)
	row("Images", "all, with their cache")
}
