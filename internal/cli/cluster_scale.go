// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/scaling"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

type scaleFlags struct {
	target        targetFlags
	wait          time.Duration
	dryRun, force bool
}

func (flags *scaleFlags) addFlags(command *cobra.Command) {
	flags.target.addFlags(command)
	command.Flags().BoolVar(&flags.dryRun, "dry-run", false, "show the machines that would be created or deleted, and change nothing")
	command.Flags().BoolVar(&flags.force, "force", false, "also scale beyond the free Hosts, or beyond the limits of an autoscaler")
	addWaitFlag(command, &flags.wait, 0, defaultWaitTimeout, "wait until the machines are available or deleted")
}

const scaleHelp = `

In a file, spec.topology.controlPlane.replicas and spec.topology.workers.machineDeployments[].replicas of the
Cluster do the same. The command writes these fields if the Cluster has them, and otherwise the replicas of
the object itself.

It refuses more machines than there are free Hosts, and numbers outside the limits of an autoscaler. Machines
are drained before they are deleted. A machine with local volumes is not deleted until you move or discard
them; see slipway volume.`

func (t *tool) scaleCommand() *cobra.Command {
	var flags scaleFlags
	var replicas int
	command := &cobra.Command{
		Use:   "scale KIND/NAME",
		Short: "Change the number of workers or control-plane machines",
		Long:  "Set the number of machines of a control plane, a MachineDeployment or a MachinePool." + scaleHelp,
		Example: `  slipway scale cluster demo --workers 3 --wait
  slipway scale machinedeployment/demo-workers --replicas 3`,
		Args: oneObject,
		RunE: func(command *cobra.Command, arguments []string) error {
			if !command.Flags().Changed("replicas") {
				return operations.UsageErrorf("--replicas is required: the new number of machines")
			}
			m, key, group, err := t.findGroup(command, flags.target, arguments, destructiveUse)
			if err != nil {
				return err
			}
			if group == nil {
				return operations.UsageErrorf("a cluster has several numbers; use --workers or --control-planes of: slipway scale cluster")
			}
			return t.scale(command.Context(), m, key, scaling.Of(*group, replicas), flags)
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	flags.addFlags(command)
	command.Flags().IntVar(&replicas, "replicas", 0, "new number of machines (required)")
	command.AddCommand(t.scaleClusterCommand())
	return command
}

func (t *tool) scaleClusterCommand() *cobra.Command {
	var flags scaleFlags
	var request scaling.Request
	var workers, controlPlanes int
	command := &cobra.Command{
		Use:   "cluster NAME",
		Short: "Change the number of workers or control-plane machines of a cluster",
		Long: "Set the number of workers of a cluster, of its control-plane machines, or both. For a cluster with a\n" +
			"ClusterClass, the command adds a group of workers if there is none yet, or if --group names a worker class\n" +
			"that the cluster does not use yet." + scaleHelp,
		Example: `  slipway scale cluster demo --workers 3 --wait
  slipway scale cluster demo --control-planes 3

  # the machines that one of several groups would lose
  slipway scale cluster demo --group gpu --workers 1 --dry-run`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			if command.Flags().Changed("workers") {
				request.Workers = &workers
			}
			if command.Flags().Changed("control-planes") {
				request.ControlPlanes = &controlPlanes
			}
			if err := request.Validate(); err != nil {
				return err
			}
			m, cluster, err := t.findCluster(command.Context(), flags.target, arguments[0], destructiveUse)
			if err != nil {
				return err
			}
			return t.scale(command.Context(), m, client.ObjectKeyFromObject(cluster), request, flags)
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.addFlags(command)
	f := command.Flags()
	f.IntVar(&workers, "workers", 0, "new number of workers in the group")
	f.IntVar(&controlPlanes, "control-planes", 0, "new number of control-plane machines: 1, 3, 5 or 7")
	f.StringVar(&request.Group, "group", "", "MachineDeployment or MachinePool, also by its name in the topology (default: the only one)")
	_ = command.RegisterFlagCompletionFunc("group", cobra.NoFileCompletions)
	return command
}

func (t *tool) scale(ctx context.Context, m *managementCluster, key client.ObjectKey, request scaling.Request, flags scaleFlags) error {
	request.Force = flags.force
	planner := t.newPlanner(m, planFlags{target: flags.target, timeout: 30 * time.Second})
	shown := map[string]bool{}
	warn := func(warnings []string) {
		for _, warning := range warnings {
			if !shown[warning] {
				shown[warning] = true
				t.warnf("%s", phrase.OneLine(warning))
			}
		}
	}
	scaled, forecast, err := scaling.Scaler{Planner: planner, ReadTree: m.treeReader(key), DryRun: flags.dryRun, Announce: warn}.Run(ctx, request)
	if err != nil {
		return err
	}
	for _, change := range scaled.Changes {
		verb := fmt.Sprintf("scales from %d to", change.From)
		if change.From == change.To {
			verb = "is already set to"
		} else if flags.dryRun {
			verb = fmt.Sprintf("would scale from %d to", change.From)
		}
		fmt.Fprintln(t.out, terminal.EscapeLine(fmt.Sprintf("%s %s %s.", change, verb, phrase.Plural(int(change.To), "machine"))))
	}
	if flags.dryRun && forecast != nil {
		fmt.Fprint(t.out, "\n"+forecast.Report.Text())
	}
	warn(scaled.Warnings)
	switch {
	case flags.dryRun:
	case flags.wait > 0:
		return t.waitForRollout(ctx, m, key, scaled.Status(), time.Now().Add(flags.wait))
	default:
		t.suggestRolloutStatus(key)
	}
	return nil
}

func (t *tool) suggestRolloutStatus(key client.ObjectKey) {
	command := shell.Command("slipway rollout status cluster/%s%s", key.Name, operations.NamespaceFlag(key.Namespace))
	fmt.Fprintln(t.err, terminal.EscapeLine("See the progress with: "+command))
}
