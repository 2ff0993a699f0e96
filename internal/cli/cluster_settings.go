// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations/clusters/overrides"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) settingsCommand() *cobra.Command {
	return commandGroup("settings", "Move the settings of a cluster from annotations into a file",
		"  slipway settings convert demo > demo-settings.yaml", t.convertSettingsCommand())
}

type convertFlags struct {
	target  targetFlags
	output  format
	timeout time.Duration
	dryRun  bool
}

func (t *tool) convertSettingsCommand() *cobra.Command {
	var flags convertFlags
	command := &cobra.Command{
		Use:   "convert CLUSTER",
		Short: "Turn the annotations of a cluster into ClusterSettings, without a rollout",
		Long: `Commands such as create cluster, addons enable, registries set and upgrade --in-place store settings as
annotations, and an annotation overrides ClusterSettings. This command writes their values into ClusterSettings
of this cluster alone, waits until the cluster has them, and then removes the annotations. No value changes, so
nothing restarts. It names each annotation that has to stay, with the reason.

It prints the ClusterSettings. Put them into the file of the cluster, and remove the annotations there. If
Flux, Argo CD or Helm manages the ClusterSettings that would change, the command only prints them; run it again
when the tool has applied them.

After an interruption, run the command again. It then also prints the ClusterSettings again.`,
		Example: `  slipway settings convert demo --dry-run
  slipway settings convert demo > demo-settings.yaml`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.convertSettings(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	flags.output.addFlag(command)
	addTimeoutFlag(command, &flags.timeout, defaultWaitTimeout, positiveOnly, "time to wait until the cluster has the settings")
	command.Flags().BoolVar(&flags.dryRun, "dry-run", false, "check and print the ClusterSettings, without changing anything")
	return command
}

func (t *tool) convertSettings(ctx context.Context, flags convertFlags, name string) error {
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return err
	}
	key := client.ObjectKeyFromObject(cluster)
	converter := overrides.Converter{Client: m.client, ReadTree: m.treeReader(key)}
	planned, err := converter.Plan(ctx)
	if err != nil {
		return err
	}
	say := func(line string) { fmt.Fprintln(t.err, terminal.EscapeLine(line)) }
	for _, line := range planned.Lines() {
		say(line)
	}
	for _, warning := range planned.Warnings() {
		t.warnf("%s", warning)
	}
	switch {
	case planned.Refusal() != nil:
	case len(planned.Moved) == 0:
		say(fmt.Sprintf("Cluster %s has no annotation to convert.", key))
	case flags.dryRun:
		say("This is a dry run; nothing was changed.")
	default:
		if planned, err = converter.Run(ctx, flags.timeout, say); err != nil {
			return err
		}
		say(planned.Result())
	}
	return cmp.Or(printObjects(t.out, flags.output, planned.Objects), planned.Refusal())
}
