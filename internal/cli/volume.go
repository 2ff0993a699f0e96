// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

func (t *tool) volumeCommand() *cobra.Command {
	return commandGroup("volume", "List, move, back up and restore the volumes on the disks of machines",
		"  slipway volume list demo\n  slipway volume move default/data-db-0 --cluster demo",
		t.volumeListCommand(), t.volumeMoveCommand(), t.volumeBackupCommand(), t.volumeBackupsCommand(), t.volumeRestoreCommand(), t.volumeCancelCommand(),
		t.volumeDrillCommand(), t.volumePruneCommand(), t.volumeDiscardCommand())
}

func (t *tool) volumeListCommand() *cobra.Command {
	var target targetFlags
	var output format
	command := &cobra.Command{
		Use:   "list [CLUSTER]",
		Short: "List the local volumes of a cluster",
		Long: `List the PersistentVolumes on the disks of a cluster's machines, as the controllers last saw them. A Guarded
volume keeps its Machine from being deleted. A Discarded one may be deleted with its Machine; see slipway
volume discard. An Unguarded one belongs to another provisioner, and does not protect its Machine. Without a
name, the cluster is the only one in the namespace.`,
		Example: "  slipway volume list demo",
		Args:    optionalName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.listVolumes(command.Context(), target, strings.Join(arguments, ""), output)
		},
		ValidArgsFunction: t.completeClusters(&target),
	}
	target.addFlags(command)
	output.addFlag(command)
	return command
}

func (t *tool) listVolumes(ctx context.Context, target targetFlags, name string, output format) error {
	name, err := t.orOnlyCluster(ctx, target, name, "name the cluster: slipway volume list CLUSTER")
	if err != nil {
		return err
	}
	m, cluster, err := t.findCluster(ctx, target, name, harmlessUse)
	if err != nil {
		return err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err != nil {
		return err
	}
	entries := volumeops.List(tree.Machines...)
	if output != formatTable {
		return output.print(t.out, entries)
	}
	if len(entries) == 0 {
		fmt.Fprintf(t.err, "No local volumes are known in Cluster %s/%s.\n", cluster.Namespace, name)
		return nil
	}
	return t.printVolumes(entries)
}

func (t *tool) printVolumes(entries []volumeops.Entry) error {
	rows := [][]string{{"CLAIM", "MACHINE", "VOLUME", "STATE"}}
	saved := slices.ContainsFunc(entries, func(entry volumeops.Entry) bool { return !entry.Saved.IsZero() })
	if saved {
		rows[0] = append(rows[0], "LAST BACKUP")
	}
	for _, entry := range entries {
		if entry.Released {
			entry.Claim += " (deleted)"
		} else if entry.Copy {
			entry.Claim += " (copy)"
		} else if entry.Missing {
			entry.Claim += " (folder missing)"
		} else if entry.New {
			entry.Claim += " (new volume)"
		}
		age := "-"
		if !entry.Saved.IsZero() {
			age = duration.HumanDuration(t.now().Sub(entry.Saved))
		}
		rows = append(rows, []string{cmp.Or(entry.Claim, "-"), entry.Machine, entry.Name, entry.State, age}[:len(rows[0])])
	}
	return writeTable(t.out, rows)
}

func (t *tool) volumeDiscardCommand() *cobra.Command {
	var target targetFlags
	var yes bool
	command := &cobra.Command{
		Use:   "discard MACHINE",
		Short: "Consent to the loss of the local volumes of a Machine",
		Long: `Slipway does not delete a Machine that has local volumes. This command accepts the loss of the volumes that
the Machine has now; a volume that is created later protects the Machine again. The command itself deletes
nothing, but a rollout, scale-down, repair or deletion that is waiting for the Machine continues at once.

When the machine is gone, the controllers delete its volumes with their claims and Pods. A StatefulSet then starts with
an empty volume. Other claims have to be created again. If a claim has backups, slipway why then asks you to
restore one, or to accept the new volume.`,
		Example: "  slipway volume discard demo-workers-7b9xk-2fq8d",
		Args:    oneName("machine"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.discardVolumes(command.Context(), target, arguments[0], yes)
		},
		ValidArgsFunction: t.completeNames(&target, clustertree.MachineKind),
	}
	target.addFlags(command)
	command.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return command
}

func (t *tool) discardVolumes(ctx context.Context, target targetFlags, name string, yes bool) error {
	m, err := t.connect(ctx, target)
	if err != nil {
		return err
	}
	namespace, err := t.findNamespace(ctx, m, clustertree.MachineKind, name, destructiveUse)
	if err != nil {
		return err
	}
	machine := &clusterv1.Machine{}
	if err := m.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, machine); err != nil {
		return withHint(fmt.Errorf("read Machine %s/%s: %w", namespace, name, err), "For the Machine of a claim, run: slipway volume list CLUSTER")
	}
	if !volumes.Held(machine) {
		fmt.Fprintf(t.out, "No volume holds Machine %s.\n", machine.Name)
		return nil
	}
	if err := t.printVolumes(volumeops.List(*machine)); err != nil {
		return err
	}
	if !yes {
		ask := t.newPrompt(ctx)
		if ask == nil {
			return errors.New("there is no terminal to ask; pass --yes")
		}
		if confirmed, err := ask.confirm("May this data be lost with the Machine?"); !confirmed {
			return errors.Join(err, errors.New("it was not confirmed"))
		}
	}
	undo, err := volumeops.Discard(ctx, m.client, machine)
	if err != nil {
		return err
	}
	fmt.Fprintf(t.out, "These volumes no longer hold Machine %s. Their claims and Pods are deleted with it.\n"+
		"A StatefulSet then creates an empty claim; apply other claims again.\nUntil the deletion, withdraw the consent with: %s\n", name, undo)
	return nil
}
