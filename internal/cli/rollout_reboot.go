// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/hosts/rebooting"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

type rebootFlags struct {
	rebooting.Request
	target        targetFlags
	command, file string
	wait          time.Duration
}

func (t *tool) rolloutRebootCommand() *cobra.Command {
	var flags rebootFlags
	command := &cobra.Command{
		Use: "reboot CLUSTER", Short: "Patch and reboot the hosts of a cluster, one at a time",
		Long: `Drain each Host of a cluster, run the patch command as root if there is one, reboot the host, and wait until
its node works again. Control planes come first, one at a time, so that etcd keeps its quorum and the API
stays reachable. A host's reboot begins only during the cluster's maintenance window.

The reboots stop at the first host whose patch command fails or that does not return. The patch command is
stored in a Secret until the end, and its output stays on the host.`,
		Example: `  slipway rollout reboot demo --patch-command 'apt-get update && apt-get -y -o Dpkg::Options::=--force-confold dist-upgrade' --wait

  # after a failure
  slipway rollout reboot demo --retry --wait
  slipway rollout reboot demo --cancel`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			if err := flags.complete(command); err != nil {
				return err
			}
			return t.rebootHosts(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	f := command.Flags()
	f.StringVar(&flags.command, "patch-command", "", "command for sh that runs as root on each host before its reboot")
	f.StringVar(&flags.file, "patch-file", "", "file with the patch command, which keeps it out of your shell's history")
	f.BoolVar(&flags.AllowOutage, "allow-outage", false, "also reboot a single control plane, whose API is then down")
	f.DurationVar(&flags.BootTimeout, "boot-timeout", 0, "stop if a host is away for longer (default: "+hostcare.BootTimeout.String()+")")
	f.BoolVar(&flags.Retry, "retry", false, "continue with the host that has failed")
	f.BoolVar(&flags.Cancel, "cancel", false, "reboot no further host, and lift the cordon of one that has failed")
	f.BoolVar(&flags.DryRun, "dry-run", false, "check the cluster and print the steps without starting them")
	addWaitFlag(command, &flags.wait, 0, 12*time.Hour, "wait until all hosts have rebooted")
	return command
}

func (f *rebootFlags) complete(command *cobra.Command) error {
	inline, inFile := command.Flags().Changed("patch-command"), command.Flags().Changed("patch-file")
	switch {
	case inline && inFile:
		return operations.UsageErrorf("use either --patch-command or --patch-file")
	case inFile:
		file, err := os.Open(f.file)
		if err != nil {
			return err
		}
		defer file.Close()
		if f.command, err = rebooting.ReadCommand(file); err != nil {
			return err
		}
	}
	if inline || inFile {
		f.Command = &f.command
	}
	return f.Validate()
}

// announceReboots prints the steps of a request that begins a new round.
func (t *tool) announceReboots(ctx context.Context, m *managementCluster, request rebooting.Request, tree clustertree.Tree) error {
	if request.DryRun || request.Cancel || request.Retry {
		return nil
	}
	request.DryRun = true
	run, _, err := request.Apply(ctx, m.client, tree, t.now())
	if err != nil || run.ID == hostcare.RunOf(tree.Cluster).ID {
		return err
	}
	return writeTable(t.err, rebooting.Rows(tree, run))
}

func (t *tool) rebootHosts(ctx context.Context, flags rebootFlags, name string) error {
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err != nil {
		return err
	}
	if err := t.announceReboots(ctx, m, flags.Request, tree); err != nil {
		return err
	}
	run, message, err := flags.Apply(ctx, m.client, tree, t.now())
	if err != nil {
		return err
	}
	if flags.DryRun {
		return writeTable(t.out, rebooting.Rows(tree, run))
	}
	p, began := newProgress(t.err, t.now), t.now()
	p.println("%s", message)
	switch {
	case flags.Cancel:
	case flags.wait == 0:
		p.println("Follow them with: %s", rebooting.WaitCommand(cluster))
	default:
		if err := rebooting.Wait(ctx, m.client, cluster, run.ID, flags.wait, func(text string) { p.println("%s", text) }); err != nil {
			return err
		}
		which := "All hosts"
		if run.Policy != "" {
			which = "The hosts"
		}
		p.println("%s of Cluster %s have rebooted after %s.", which, name, phrase.Duration(t.now().Sub(began)))
	}
	return nil
}
