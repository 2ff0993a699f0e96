// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/machinelogs"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
)

func (t *tool) logsCommand() *cobra.Command {
	var flags targetFlags
	var options machinelogs.Options
	var sources string
	command := &cobra.Command{
		Use:   "logs MACHINE",
		Short: "Print the logs of a machine's bootstrap and kubelet",
		Long: `Print the logs of a container or a host, also if it has never joined its cluster. The controllers read them for
you, so you need neither SSH nor the container engine, but the right to read and write Secrets in the namespace.
Tokens, keys and passwords are redacted if they have a known form. To share logs, use slipway support-bundle.

  bootstrap    the output of kubeadm, and of the commands before and after it
  kubelet      the journal of the kubelet
  containerd   the journal of the container runtime
  agent        the installation of a host, its virtual address, and updates in place
  console      the last 200 lines of a container's console, also if it has stopped`,
		Example: `  slipway get machines -o wide    # with the name of each node
  slipway logs demo-workers-x7k2p-4zq8d
  slipway logs demo-workers-x7k2p-4zq8d --component kubelet --tail 20 --follow`,
		Args:              oneName("Machine"),
		ValidArgsFunction: t.completeNames(&flags, clustertree.MachineKind),
		RunE: func(command *cobra.Command, arguments []string) error {
			options.Sources = strings.Split(sources, ",")
			return t.printLogs(command.Context(), flags, arguments[0], options)
		},
	}
	flags.addFlags(command)
	f := command.Flags()
	f.StringVar(&sources, "component", nodelogs.Bootstrap+","+nodelogs.Kubelet, "logs to print, separated by commas: "+strings.Join(nodelogs.Sources, ", "))
	f.IntVar(&options.Tail, "tail", 100, fmt.Sprintf("lines from the end of each log; -1 for the limit of %d", nodelogs.MaxLines))
	f.BoolVarP(&options.Follow, "follow", "f", false, "also print new lines, until Ctrl-C")
	_ = command.RegisterFlagCompletionFunc("component", cobra.FixedCompletions(nodelogs.Sources, cobra.ShellCompDirectiveNoFileComp))
	return command
}

func (t *tool) printLogs(ctx context.Context, flags targetFlags, name string, options machinelogs.Options) error {
	if options.Tail == -1 {
		options.Tail = nodelogs.MaxLines
	}
	if err := options.Validate(); err != nil {
		return err
	}
	m, err := t.connect(ctx, flags)
	if err != nil {
		return err
	}
	if err := m.checkInstalled(); err != nil {
		return err
	}
	key := client.ObjectKey{Name: name}
	if key.Namespace, err = t.findNamespace(ctx, m, clustertree.MachineKind, name, harmlessUse); err != nil {
		return err
	}
	if _, err := m.getObject(ctx, clustertree.MachineKind, key); err != nil {
		return err
	}
	err = machinelogs.Read(ctx, m.client, key, options, func(log machinelogs.Log) error { return t.printLog(log, options) })
	if options.Follow && ctx.Err() != nil {
		return nil
	}
	return err
}

// printLog begins each line with its source, so that a machine cannot imitate a message of slipway.
func (t *tool) printLog(log machinelogs.Log, options machinelogs.Options) error {
	if log.Cut {
		t.warnf("earlier lines of the %s log are omitted, because an answer has at most %d KiB", log.Source, nodelogs.MaxBytes>>10)
	} else if log.Text == "" && options.Tail > 0 {
		fmt.Fprintf(t.err, "The %s log has no lines yet.\n", log.Source)
	}
	var text strings.Builder
	for line := range strings.Lines(log.Text) {
		text.WriteString(log.Source + " | " + line)
	}
	_, err := io.WriteString(t.out, text.String())
	return err
}
