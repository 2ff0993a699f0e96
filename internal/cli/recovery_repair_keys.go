// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations/recovery/clusterkeys"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

type repairKeysFlags struct {
	target                 targetFlags
	overwrite, dryRun, yes bool
}

func (t *tool) repairKeysCommand() *cobra.Command {
	var flags repairKeysFlags
	command := &cobra.Command{
		Use: "keys CLUSTER", Short: "Fetch the lost CAs and keys of a cluster from its control-plane machines",
		Long: `Compare the Secrets with the CAs and keys of a cluster with the files on its control-plane machines, and create
the lost ones from these files. It needs no backup, but this machine must reach the cluster's hosts or its
container engine.

A Secret with a wrong key is replaced only with --overwrite. A rotation of the CAs that is in progress starts
again at its first step. In these two cases the command asks first.`,
		Example: "  slipway repair keys demo",
		Args:    oneName("cluster"), ValidArgsFunction: t.completeClusters(&flags.target),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.repairKeys(command.Context(), flags, arguments[0])
		},
	}
	flags.target.addFlags(command)
	f := command.Flags()
	f.BoolVar(&flags.overwrite, "overwrite", false, "also replace Secrets that are damaged or have another key")
	f.BoolVar(&flags.dryRun, "dry-run", false, "show the changes without making them")
	f.BoolVar(&flags.yes, "yes", false, "do not ask")
	return command
}

func (t *tool) repairKeys(ctx context.Context, flags repairKeysFlags, name string) error {
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return err
	}
	keys, disconnect := t.keyInspector(m, flags.target)
	defer disconnect()
	repair, err := keys.PlanRepair(ctx, cluster, flags.overwrite)
	if err != nil {
		return fmt.Errorf("cannot repair the keys of Cluster %s: %w", name, err)
	}
	p := newProgress(t.err, t.now)
	if len(repair.Changes) == 0 {
		p.println("The keys of Cluster %s fit its machines, and need no repair.", name)
		return nil
	}
	rows := [][]string{{"ACTION", "SECRET", "FROM MACHINE"}}
	for _, change := range repair.Changes {
		rows = append(rows, []string{string(change.Action), change.Secret.Name, change.Machine})
	}
	if err := writeTable(t.out, rows); err != nil {
		return err
	}
	if repair.RestartsRotation {
		p.println("The rotation of the CAs starts again at its first step, and replaces all machines again.")
	}
	if flags.dryRun {
		return nil
	}
	if err := t.confirmUnless(ctx, flags.yes || repair.Harmless(), "Continue?"); err != nil {
		return err
	}
	if err := repair.Apply(ctx); err != nil {
		return err
	}
	p.println("Wrote %s. The controllers notice that within a minute.", phrase.Plural(len(repair.Changes), "Secret"))
	return nil
}

func (t *tool) keyInspector(m *managementCluster, target targetFlags) (_ clusterkeys.Inspector, disconnect func()) {
	machines, disconnect := m.connectMachines(target)
	config := func(ctx context.Context, cluster client.ObjectKey, kubeconfig []byte) (*rest.Config, error) {
		return t.wiring.WorkloadConfig(t.newPlanner(m, planFlags{}).Route(ctx, cluster, kubeconfig))
	}
	return clusterkeys.Inspector{Client: m.client, Machines: machines, Config: config, Now: t.now()}, disconnect
}
