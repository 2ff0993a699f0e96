// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/recovery"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

const restoreHelp = `
The command shows the steps and the losses, and asks before anything stops. The controllers do the work, also
if it is interrupted; run it again to follow them. Machines of other providers than Docker and hosts need
manual steps, which it prints.`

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
		Short: "Bring back a cluster whose etcd has lost its quorum",
		Long: `Start etcd again from the best surviving member, or else from the last snapshot, and replace the other
control-plane machines. Recent writes may be lost. Workers and their Pods keep running.
` + restoreHelp,
		Example: example + `

  # no control plane has survived
  slipway recover cluster demo --key slipway.key`,
	}))
}

func (t *tool) snapshotRestoreCommand() *cobra.Command {
	flags := &recoverFlags{}
	command := t.restoringCommand(flags, &cobra.Command{
		Use:   "restore CLUSTER --from NAME",
		Short: "Return a cluster to the state of a snapshot",
		Long: `Restore a snapshot on one control-plane machine, and replace the others. All later writes are lost. Workers stay.
` + restoreHelp,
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
	f.StringSliceVar(&flags.request.Fenced, "fenced", nil, "Machines that do not answer, and that you have switched off permanently")
	f.BoolVar(&flags.request.Manual, "manual", false, "run the commands on the machines yourself")
	f.BoolVar(&flags.again, "again", false, "replace a restore that cannot finish")
	f.BoolVar(&flags.yes, "yes", false, "do not ask")
	f.BoolVar(&flags.dryRun, "dry-run", false, "show the steps and the losses without starting")
	addWaitFlag(command, &flags.wait, time.Hour, time.Hour, "wait until the control plane is complete")
	return command
}

func (t *tool) restoreEtcd(ctx context.Context, flags recoverFlags, name string) error {
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return err
	}
	key, p := client.ObjectKeyFromObject(cluster), newProgress(t.err, t.now)
	record, err := recovery.Running(cluster, flags.request, flags.again)
	if record != nil {
		p.println("A restore of Cluster %s is already in progress; --again would replace it.", key)
		err = t.showProposal(ctx, m, cluster, record.Proposal, true)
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
		return nil
	}
	began := t.now()
	if err := t.waitFor(ctx, m, clusterWait{
		key: key, timeout: flags.wait, operation: "restore", targetState: "complete", kinds: clustertree.Kinds(), problems: recovery.Problems,
		steps: func(tree clustertree.Tree) []diagnosis.Step { return recovery.Steps(tree, record.ID) },
	}, p); err != nil {
		return err
	}
	p.println("Cluster %s is restored after %s.", key, phrase.Duration(t.now().Sub(began)))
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
	request := recovery.NewRequest(m.client, cluster, flags.request)
	defer request.Withdraw(ctx)
	fmt.Fprintln(t.err, "Checking the machines of the control plane ...")
	proposal, err := request.Propose(ctx)
	if err == nil {
		err = t.showProposal(ctx, m, cluster, proposal, false)
	}
	if err != nil {
		return nil, err
	}
	fileKey, err := recovery.FileKey(proposal, keys)
	if err = errors.Join(recovery.CheckFence(proposal, flags.request.Fenced), err); err != nil || flags.dryRun {
		return nil, err
	}
	if !flags.yes {
		ask := t.newPrompt(ctx)
		if ask == nil {
			return nil, errors.New("there is no terminal to ask; pass --yes")
		}
		if confirmed, err := ask.confirm("Restore etcd of Cluster " + cluster.Name + "?"); !confirmed {
			return nil, errors.Join(err, errors.New("it was not confirmed"))
		}
	}
	fmt.Fprintln(t.err, "Checking them again, and the snapshot if there is one ...")
	return request.Approve(ctx, fileKey)
}

func (t *tool) showProposal(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster, proposal restore.Proposal, begun bool) error {
	lines := append([]string{""}, recovery.Consequences(proposal, t.now())...)
	if proposal.Manual {
		tree, err := m.readClusterTree(ctx, cluster)
		if err != nil {
			return err
		}
		lines = append(append(lines, ""), recovery.ManualSteps(tree, proposal, begun)...)
	}
	err := writeTable(t.out, recovery.Rows(proposal))
	for _, line := range lines {
		fmt.Fprintln(t.out, terminal.EscapeLine(line))
	}
	return err
}
