// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

const toMachineHelp = "Machine or Node that gets the data (default: one with room on which the Pods may run)"

// claimFlags name the cluster of a claim.
type claimFlags struct {
	target  targetFlags
	cluster string
}

func (f *claimFlags) addFlags(command *cobra.Command) {
	f.target.addFlags(command)
	command.Flags().StringVar(&f.cluster, "cluster", "", "name of the cluster (default: the only one in the namespace)")
	command.ValidArgsFunction = cobra.NoFileCompletions
}

func optionalName(noun string) cobra.PositionalArgs {
	return func(command *cobra.Command, arguments []string) error {
		if len(arguments) == 0 {
			return nil
		}
		return oneName(noun)(command, arguments)
	}
}

// claimCommand completes a command whose argument is a claim. That is empty if the command's Args allow it.
func (t *tool) claimCommand(command *cobra.Command, run func(ctx context.Context, tasks volumeops.Tasks, claim string) error) *cobra.Command {
	var flags claimFlags
	flags.addFlags(command)
	if command.Args == nil {
		command.Args = oneName("claim")
	}
	command.RunE = func(command *cobra.Command, arguments []string) (err error) {
		var claim string
		if len(arguments) > 0 {
			if claim, err = volumeops.ParseClaim(arguments[0]); err != nil {
				return err
			}
		}
		_, tasks, err := t.openVolumeTasks(command.Context(), flags)
		if err != nil {
			return err
		}
		return run(command.Context(), tasks, claim)
	}
	return command
}

// orOnlyCluster replaces an empty name. The advice is for a namespace with several Clusters, or none.
func (t *tool) orOnlyCluster(ctx context.Context, target targetFlags, name, advice string) (string, error) {
	if name != "" {
		return name, nil
	}
	m, err := t.connect(ctx, target)
	if err != nil {
		return "", err
	}
	return volumeops.OnlyCluster(ctx, m.client, m.namespace, advice)
}

func (t *tool) openVolumeTasks(ctx context.Context, flags claimFlags) (_ *managementCluster, none volumeops.Tasks, _ error) {
	name, err := t.orOnlyCluster(ctx, flags.target, flags.cluster, "name the cluster with --cluster")
	if err != nil {
		return nil, none, err
	}
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return nil, none, err
	}
	tasks := volumeops.Tasks{Client: m.client, Cluster: cluster}
	return m, tasks, tasks.Check(ctx)
}

// followTasks shows the progress of work, and then the sentences that it has given to done, also after a failure.
func (t *tool) followTasks(tasks volumeops.Tasks, work func(tasks volumeops.Tasks, done func(sentence string)) error) error {
	var lines []string
	p := newProgress(t.err, t.now)
	tasks.Report = p.showTask
	err := work(tasks, func(sentence string) { lines = append(lines, strings.TrimSuffix(phrase.OneLine(sentence), ".")+".") })
	if err != nil {
		p.failTask()
	}
	p.done("")
	for _, line := range lines {
		fmt.Fprintln(t.out, line)
	}
	return err
}

func (t *tool) followTask(ctx context.Context, tasks volumeops.Tasks, spec storagev1.VolumeTaskSpec) error {
	return t.followRun(ctx, tasks, spec, volumeops.Tasks.Run)
}

type taskRunner func(volumeops.Tasks, context.Context, storagev1.VolumeTaskSpec) (summary string, _ error)

func (t *tool) followRun(ctx context.Context, tasks volumeops.Tasks, spec storagev1.VolumeTaskSpec, run taskRunner) error {
	return t.followTasks(tasks, func(tasks volumeops.Tasks, done func(string)) error {
		summary, err := run(tasks, ctx, spec)
		if err == nil {
			done(summary)
		}
		return err
	})
}

func (p *progress) showTask(status storagev1.VolumeTaskStatus) {
	if status.Step == string(volumetasks.Reverting) {
		p.failUnless(status.Step)
	}
	p.warnOnce(status.Warning)
	p.start(status.Step)
	switch {
	case status.Blocked:
		p.showCause(phrase.OneLine(status.Message))
	case status.BytesDone > 0: // the message would change with each amount
		p.setAmount(volumes.Size(status.BytesDone) + " of " + volumes.Size(max(status.Bytes, status.BytesDone)))
	case status.Message != "" || status.Warning == "":
		p.setAmount("")
		p.setDetail(phrase.OneLine(status.Message))
	}
}

// showCause prints a line of its own, because a terminal cuts the detail of a phase, and an amount hides it.
func (p *progress) showCause(cause string) {
	p.mu.Lock()
	phase, logged := p.phase, p.columns == 0 && p.detail == cause
	p.mu.Unlock()
	if !logged {
		p.println("  %s: %s", phase, cause)
	}
}

// failTask does not mark the step Reverting, which has succeeded.
func (p *progress) failTask() {
	p.failUnless(string(volumetasks.Reverting))
	p.done("")
}

// taskCommand completes a command whose flags fill the spec of a task.
func (t *tool) taskCommand(command *cobra.Command, spec *storagev1.VolumeTaskSpec) *cobra.Command {
	if spec.Action == storagev1.Move {
		command.Flags().StringVar(&spec.ToMachine, "to", "", toMachineHelp)
	}
	if spec.Action == storagev1.Move || spec.Action == storagev1.Backup {
		command.Flags().BoolVar(&spec.AllowOutage, "allow-outage", false, "also stop Pods whose PodDisruptionBudget can never allow it")
	}
	var accept bool
	if spec.Action == storagev1.Backup {
		command.Flags().BoolVar(&accept, volumetasks.AcceptFlag, false, "the claim's new or emptied volume is intended, so restores take this backup from now on")
	}
	return t.claimCommand(command, func(ctx context.Context, tasks volumeops.Tasks, claim string) error {
		spec.Claim = claim
		if accept {
			return t.followRun(ctx, tasks, *spec, volumeops.Tasks.Accept)
		} else if claim != "" {
			return t.followTask(ctx, tasks, *spec)
		}
		return t.followTasks(tasks, func(tasks volumeops.Tasks, done func(string)) error { return tasks.RunOnAll(ctx, spec.Action, done) })
	})
}

func (t *tool) volumeMoveCommand() *cobra.Command {
	return t.taskCommand(&cobra.Command{
		Use: "move CLAIM", Short: "Move a local volume to another machine",
		Long: `Copy the volume of a claim, NAMESPACE/NAME, while its application runs. Then stop its Pods, copy the rest, verify
the copy, and start them on the other machine. The old copy is removed when they are ready. The claim keeps its name,
and the other local claims of its Pods move with it.

Rollouts, scale-downs and CA rotations move volumes automatically if you set spec.volumes.moveWithRollouts in
the ClusterSettings, or apply the following VolumePolicy. Only one policy applies to a cluster, so if it has
one for backups, add the field there:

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
		Long: `Cancel the volume move, backup or restore of a PersistentVolumeClaim. Its Pods return to the old data, unless
they may already have used the new copy. In that case the claim keeps the new copy, and the old one stays as a
retained volume. If a VolumePolicy started the task, it starts it again later.`,
		Example: "  slipway volume cancel default/data-db-0 --cluster demo",
	}, func(ctx context.Context, tasks volumeops.Tasks, claim string) error {
		return t.followTasks(tasks, func(tasks volumeops.Tasks, done func(string)) error {
			results, err := tasks.Cancel(ctx, claim, revert)
			for i := 0; err == nil && i < len(results); i++ {
				done(results[i])
			}
			return err
		})
	})
	command.Flags().BoolVar(&revert, "revert", false, "return to the old data in any case, and lose the writes to the new copy")
	return command
}
