// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/recovery"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

const restoreHelp = `

The command shows the steps and the losses, and asks before anything stops. The controllers do the work, also
if it is interrupted; run it again to follow them, and to restore the volumes. For providers other than Docker
and hosts, it prints steps that you must run on the machines yourself.

The end names each claim of the plan. The exit code is 1 if one has not got its data back.`

type recoverFlags struct {
	target             targetFlags
	request            restore.Request
	key                string
	yes, dryRun, again bool
	wait               time.Duration
}

func (t *tool) recoverCommand() *cobra.Command {
	const example = "  slipway recover cluster demo"
	return commandGroup("recover", "Bring back clusters that have lost most control planes", example, t.restoringCommand(&recoverFlags{}, &cobra.Command{
		Use:   "cluster NAME",
		Short: "Bring back a cluster that has lost etcd's quorum, or all its machines",
		Long: `Start etcd again from the best surviving member, or else from the last etcd snapshot, and replace the other
control-plane machines. Recent writes may be lost. Workers and their Pods keep running. If no control plane
has survived, lost workers are replaced too. The volumes of lost machines return from their newest backups.` + restoreHelp,
		Example: example + `

  # no control plane has survived
  slipway recover cluster demo --key slipway.key`,
	}))
}

func (t *tool) snapshotRestoreCommand() *cobra.Command {
	flags := &recoverFlags{}
	command := t.restoringCommand(flags, &cobra.Command{
		Use:   "restore CLUSTER --from NAME",
		Short: "Return a cluster to the state of an etcd snapshot",
		Long: `Restore an etcd snapshot on one control-plane machine, and replace the others. All later writes are lost.
Workers stay.` + restoreHelp,
		Example: "  slipway snapshot restore demo --from NAME --key slipway.key",
		PreRunE: func(*cobra.Command, []string) error {
			if flags.request.Snapshot == "" {
				return operations.UsageErrorf("--from must name a snapshot; slipway snapshot list shows them")
			}
			return nil
		},
	})
	command.Flags().StringVar(&flags.request.Snapshot, "from", "", "name of the snapshot")
	return command
}

func (t *tool) restoringCommand(flags *recoverFlags, command *cobra.Command) *cobra.Command {
	command.Args, command.ValidArgsFunction = oneName("cluster"), t.completeClusters(&flags.target)
	command.RunE = func(command *cobra.Command, arguments []string) error {
		return t.restoreEtcd(command.Context(), *flags, arguments[0])
	}
	flags.target.addFlags(command)
	f := command.Flags()
	f.StringVar(&flags.key, "key", "", "file with the secret key of the snapshots, unless their policy has it")
	f.StringSliceVar(&flags.request.Fenced, "fenced", nil, "Machines or Nodes that do not answer, and that you have switched off permanently")
	f.BoolVar(&flags.request.Manual, "manual", false, "run the commands on the machines yourself")
	f.BoolVar(&flags.again, "again", false, "abandon a restore that cannot finish, and start a new one")
	f.BoolVar(&flags.yes, "yes", false, "do not ask")
	f.BoolVar(&flags.dryRun, "dry-run", false, "show the steps and the losses without starting")
	addWaitFlag(command, &flags.wait, time.Hour, time.Hour, "wait until the cluster has all its machines again")
	return command
}

func (t *tool) restoreEtcd(ctx context.Context, flags recoverFlags, name string) error {
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err == nil {
		cluster, err = recovery.AwaitApproved(ctx, m.client, cluster)
	}
	if err != nil {
		return err
	}
	key, p := client.ObjectKeyFromObject(cluster), newProgress(t.err, t.now)
	record, err := recovery.Running(cluster, flags.request, flags.again)
	if record != nil {
		p.println("A restore of Cluster %s is already in progress; --again would replace it.", key)
		if record.Volumes == nil || flags.dryRun { // the lost Machines, which list their volumes, may be deleted by now
			_, err = t.showPlan(ctx, m, cluster, flags, record.Proposal, true)
		}
	} else if err == nil {
		record, err = t.beginRestore(ctx, m, cluster, flags)
	}
	if err != nil {
		return fmt.Errorf("cannot restore etcd of Cluster %s: %w", key, err)
	}
	if flags.dryRun {
		return nil
	}
	if flags.wait == 0 {
		p.println("The controllers restore etcd; see the progress with: %s", shell.Command("slipway why cluster/%s%s", name, operations.NamespaceFlag(key.Namespace)))
		if record.Volumes != nil {
			p.println("To restore the volumes afterwards, repeat this command without --wait=0.")
		}
		return nil
	}
	return t.followRestore(ctx, m, cluster, record, flags.wait, p)
}

func (t *tool) followRestore(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster, record *restore.Record, limit time.Duration, p *progress,
) error {
	key, began := client.ObjectKeyFromObject(cluster), t.now()
	err := t.waitFor(ctx, m, clusterWait{
		key: key, timeout: limit, operation: "restore", targetState: "complete", kinds: clustertree.Kinds(), problems: recovery.Problems,
		steps: func(tree clustertree.Tree) []diagnosis.Step { return recovery.Steps(tree, record.ID) },
	}, p)
	// The volumes do not need all Machines.
	var missing []string
	if (record.Volumes != nil || record.Before != nil) && ctx.Err() == nil {
		tasks := volumeops.Tasks{Client: m.client, Cluster: cluster, Report: p.showTask}
		connect := func(ctx context.Context) (client.Reader, error) { return t.workloadReader(ctx, m, cluster) }
		var failure error
		missing, failure = recovery.RestoreVolumes(ctx, tasks, connect, func(summary string) { p.println("%s.", summary) })
		if err = errors.Join(err, failure); failure != nil {
			p.failTask()
		}
		p.done("")
	}
	if err == nil {
		err = recovery.Finish(ctx, m.client, key, record.ID)
	}
	if err != nil && record.Volumes != nil {
		return errors.Join(err, errors.New("the recovery is not finished; repeat the command to continue, which restores nothing twice"))
	} else if err != nil {
		return err
	}
	restored := fmt.Sprintf("Cluster %s is restored after %s", key, phrase.Duration(t.now().Sub(began)))
	if len(missing) > 0 {
		return fmt.Errorf("%s, but without the data of %s; the lines above have the next steps", restored, strings.Join(missing, ", "))
	}
	p.println("%s.", restored)
	return nil
}

// beginRestore returns nil for a dry run.
func (t *tool) beginRestore(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster, flags recoverFlags) (_ *restore.Record, err error) {
	var keys backup.Key
	if flags.key != "" {
		if keys, err = readKey(flags.key); err != nil {
			return nil, err
		}
	}
	ask := t.newPrompt(ctx)
	asks := !flags.yes && (ask != nil || flags.dryRun)
	flags.request.Asks = asks && len(flags.request.Fenced) == 0
	request := recovery.NewRequest(m.client, cluster, flags.request)
	defer request.Withdraw(ctx)
	fmt.Fprintln(t.err, "Checking the machines of the control plane ...")
	proposal, err := request.Propose(ctx)
	if err != nil {
		return nil, err
	}
	plan, err := t.showPlan(ctx, m, cluster, flags, proposal, false)
	if err != nil {
		return nil, err
	}
	if flags.dryRun && asks && len(plan.Unfenced) > 0 && !plan.Manual {
		fmt.Fprintln(t.out, terminal.EscapeLine(plan.FenceNote(flags.request.Fenced)))
	}
	fileKey, err := recovery.FileKey(proposal, keys)
	if err = errors.Join(plan.Check(flags.request.Fenced, asks), err); err != nil || flags.dryRun {
		return nil, err
	}
	if !flags.yes {
		if ask == nil {
			return nil, errors.New("there is no terminal to ask; pass --yes")
		}
		if confirmed, err := ask.confirm(plan.Question(cluster.Name)); !confirmed {
			return nil, errors.Join(err, errors.New("it was not confirmed"))
		}
	}
	fmt.Fprintln(t.err, "Checking them again, and the snapshot if there is one ...")
	return request.Approve(ctx, fileKey)
}

func (t *tool) showPlan(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster, flags recoverFlags, proposal restore.Proposal, begun bool,
) (recovery.Plan, error) {
	plan, err := recovery.NewPlan(ctx, m.client, cluster, proposal)
	if err != nil {
		return plan, err
	}
	if state, local := findLocalState(ctx, m, kubeconfigHomes(flags.target.kubeconfig)); local {
		restored, _, _ := datadir.ReadRestoreRecord(state.Home) // without it, the plan only lacks a line
		plan.Management = restored.BackupTime
	}
	lines := append([]string{""}, plan.Consequences(t.now())...)
	if proposal.Manual {
		tree, err := m.readClusterTree(ctx, cluster)
		if err != nil {
			return plan, err
		}
		lines = append(append(lines, ""), recovery.ManualSteps(tree, proposal, begun)...)
	}
	err = writeTable(t.out, recovery.Rows(proposal))
	if parts := plan.Parts(t.now()); parts != nil {
		fmt.Fprintln(t.out)
		err = errors.Join(err, writeTable(t.out, parts))
	}
	for _, line := range lines {
		fmt.Fprintln(t.out, terminal.EscapeLine(line))
	}
	return plan, err
}
