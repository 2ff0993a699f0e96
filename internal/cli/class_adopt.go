// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/classadoption"
)

func (t *tool) classCommand() *cobra.Command {
	return commandGroup("class", "List ClusterClasses (cluster templates), and move clusters to them",
		"  slipway class list\n  slipway class describe small\n  slipway class adopt demo --class small", t.classAdoptCommand())
}

type adoptFlags struct {
	target targetFlags
	class  classFlags
	dryRun bool
	// workerClasses are classes by the names of MachineDeployments and MachinePools.
	workerClasses map[string]string
}

func (t *tool) classAdoptCommand() *cobra.Command {
	var flags adoptFlags
	command := &cobra.Command{
		Use:   "adopt CLUSTER --class CLASS",
		Short: "Let an existing cluster follow a ClusterClass, without replacing machines",
		Long: `Let an existing cluster follow a ClusterClass. Its objects keep their names. The command simulates the change
first. If a machine would be replaced, it refuses and shows how the cluster differs from the class. Remove the
differences with --set, or by editing the class or the cluster, and run it again.`,
		Example: `  slipway class adopt demo --class small --dry-run
  slipway class adopt demo --class small --set registry=registry.example.com`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.adoptCluster(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	f := command.Flags()
	f.StringVar(&flags.class.class, "class", "", "ClusterClass: NAME or NAMESPACE/NAME")
	f.StringArrayVar(&flags.class.Values, "set", nil, "value of a variable of the class, such as cpu=4; may be repeated")
	f.StringToStringVar(&flags.workerClasses, "worker-class", nil, "class of each MachineDeployment and MachinePool if there are several, such as demo-gpu=large")
	f.BoolVar(&flags.dryRun, "dry-run", false, "show the effects without changing the cluster")
	return command
}

func (t *tool) adoptCluster(ctx context.Context, flags adoptFlags, name string) error {
	if flags.class.class == "" {
		return operations.UsageErrorf("slipway class adopt needs a class: add --class NAME")
	}
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return err
	}
	class, err := t.findClass(ctx, m, flags.class, cluster.Namespace)
	if err != nil {
		return err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err != nil {
		return err
	}
	known, err := newScheme()
	if err != nil {
		return err
	}
	request := classadoption.Request{Class: class, Values: flags.class.Values, WorkerClasses: flags.workerClasses, Warn: t.warnf}
	objects, err := request.Plan(ctx, m.client, tree, forecast.ForecastOptions{
		Source: forecast.Source{Extensions: m.extensions()}, Scheme: known, Controllers: t.wiring.SimulatedControllers(), Start: t.now(),
	})
	if err != nil {
		return err
	}
	if flags.dryRun {
		fmt.Fprintf(t.out, "Cluster %s/%s can follow ClusterClass %s; no machine is replaced.\n", cluster.Namespace, cluster.Name, class.Name)
		return nil
	}
	if err := classadoption.Apply(ctx, m.client, objects); err != nil {
		return err
	}
	fmt.Fprintf(t.out, "Cluster %s/%s follows ClusterClass %s. Change it in spec.topology from now on.\n", cluster.Namespace, cluster.Name, class.Name)
	return nil
}
