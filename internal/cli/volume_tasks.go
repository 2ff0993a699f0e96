// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations/recovery/localvolumes"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// claimCommand completes a command whose argument is a claim. run returns the lines of the result.
func (t *tool) claimCommand(command *cobra.Command, run func(ctx context.Context, tasks localvolumes.Tasks, claim string) ([]string, error)) *cobra.Command {
	var target targetFlags
	var name string
	target.addFlags(command)
	command.Flags().StringVar(&name, "cluster", "", "name of the cluster (default: the only one in the namespace)")
	command.Args, command.ValidArgsFunction = oneName("claim"), cobra.NoFileCompletions
	command.RunE = func(command *cobra.Command, arguments []string) error {
		claim, err := localvolumes.ParseClaim(arguments[0])
		if err != nil {
			return err
		}
		tasks, err := t.openVolumeTasks(command.Context(), target, name)
		if err != nil {
			return err
		}
		p := newProgress(t.err, t.now)
		tasks.Report = p.showTask
		lines, err := run(command.Context(), tasks, claim)
		if err != nil {
			p.failTask()
			return err
		}
		p.done("")
		for _, line := range lines {
			fmt.Fprintln(t.out, phrase.OneLine(line))
		}
		return nil
	}
	return command
}

func (t *tool) openVolumeTasks(ctx context.Context, target targetFlags, name string) (none localvolumes.Tasks, _ error) {
	if name == "" {
		m, err := t.connect(ctx, target)
		if err == nil {
			name, err = localvolumes.OnlyCluster(ctx, m.client, m.namespace)
		}
		if err != nil {
			return none, err
		}
	}
	m, cluster, err := t.findCluster(ctx, target, name, destructiveUse)
	if err != nil {
		return none, err
	}
	return localvolumes.Tasks{Client: m.client, Cluster: cluster}, nil
}

func (p *progress) showTask(status storagev1.VolumeTaskStatus) {
	if status.Step == string(volumetasks.Reverting) {
		p.failUnless(status.Step)
	}
	p.start(status.Step)
	detail, amount, _ := strings.Cut(phrase.OneLine(status.Message), ": ")
	if !strings.HasSuffix(amount, "iB") {
		detail, amount = phrase.OneLine(status.Message), ""
	}
	if p.setDetail(detail); amount != "" {
		p.setAmount(amount)
	}
}

// failTask does not mark the step Reverting, which has succeeded.
func (p *progress) failTask() {
	p.failUnless(string(volumetasks.Reverting))
	p.done("")
}

// taskCommand completes a command whose flags fill the spec of a task.
func (t *tool) taskCommand(command *cobra.Command, spec *storagev1.VolumeTaskSpec) *cobra.Command {
	if spec.Action != storagev1.Backup {
		command.Flags().StringVar(&spec.ToMachine, "to", "", "Machine or Node that gets the data (default: one with room on which the Pods may run)")
	}
	if spec.Action != storagev1.Restore {
		command.Flags().BoolVar(&spec.AllowOutage, "allow-outage", false, "also stop Pods whose PodDisruptionBudget can never allow it")
	}
	return t.claimCommand(command, func(ctx context.Context, tasks localvolumes.Tasks, claim string) (_ []string, err error) {
		if spec.Claim = claim; spec.Restore.FromClaim != "" {
			if spec.Restore.FromClaim, err = localvolumes.ParseClaim(spec.Restore.FromClaim); err != nil {
				return nil, err
			}
		}
		summary, err := tasks.Run(ctx, *spec)
		return []string{summary + "."}, err
	})
}

func (t *tool) volumeMoveCommand() *cobra.Command {
	return t.taskCommand(&cobra.Command{
		Use: "move CLAIM", Short: "Move a local volume to another machine",
		Long: `Copy the volume of a claim, NAMESPACE/NAME, while its application runs. Then stop its Pods, copy the rest, verify
the copy, and start them on the other machine. The old copy is removed when they are ready. The claim keeps its name,
and the other local claims of its Pods move with it.

With this policy, for slipway apply -f, rollouts, scale-downs and rotations move volumes by themselves. Only one policy
applies to a cluster, so if it has one for backups, add the field there:

    apiVersion: ` + storagev1.GroupVersion.String() + `
    kind: VolumePolicy
    metadata: {name: volumes}
    spec: {moveWithRollouts: true}`,
		Example: `  slipway volume move default/data-db-0 --cluster demo
  slipway volume move default/data-db-0 --cluster demo --to server-2`,
	}, &storagev1.VolumeTaskSpec{Action: storagev1.Move})
}

func (t *tool) volumeCancelCommand() *cobra.Command {
	var revert bool
	command := t.claimCommand(&cobra.Command{
		Use: "cancel CLAIM", Short: "End the move, backup or restore of a volume",
		Long: `End the tasks of a claim. Its Pods return to the old data, unless they may have used the new copy already. In that
case the claim keeps the new copy, and the old one stays as a retained volume. A VolumePolicy starts its tasks again.`,
		Example: "  slipway volume cancel default/data-db-0 --cluster demo",
	}, func(ctx context.Context, tasks localvolumes.Tasks, claim string) ([]string, error) {
		return tasks.Cancel(ctx, claim, revert)
	})
	command.Flags().BoolVar(&revert, "revert", false, "return to the old data in any case, and lose the writes to the new copy")
	return command
}
