// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) tunnelCommand() *cobra.Command {
	var target targetFlags
	var file string
	command := &cobra.Command{
		Use: "tunnel CLUSTER [-- COMMAND...]", Short: "Use kubectl with a cluster behind a jump host",
		Long: `Reach the API of a cluster through the SSH connections to its Hosts, as the controllers do. You need the right
to read the Secrets with their SSH keys. The command after -- runs with $KUBECONFIG set to an administrator's
kubeconfig. With --output-file, the kubeconfig is written to that file instead, and works until you press
Ctrl-C. A cluster without a jump host is reached directly.`,
		Example: `  slipway tunnel prod -- kubectl get nodes
  slipway tunnel prod --output-file prod.kubeconfig`,
		Args: func(command *cobra.Command, arguments []string) error {
			if dash := command.ArgsLenAtDash(); dash >= 0 {
				arguments = arguments[:max(0, len(arguments)-(command.Flags().NArg()-dash))]
			}
			return withDashHint(oneName("cluster")(command, arguments), arguments)
		},
		RunE: func(command *cobra.Command, arguments []string) error {
			if (file == "") == (len(arguments) == 1) {
				return operations.UsageErrorf("add either --output-file or a command, as in: slipway tunnel prod -- kubectl get nodes")
			}
			return t.tunnel(command.Context(), target, arguments[0], file, arguments[1:])
		},
		ValidArgsFunction: t.completeClusters(&target),
	}
	command.SetFlagErrorFunc(func(command *cobra.Command, err error) error {
		return withDashHint(flagError(command, err), command.Flags().Args())
	})
	target.addFlags(command)
	command.Flags().StringVar(&file, "output-file", "", "write the kubeconfig to this file, readable only by you, and wait")
	return command
}

// withDashHint is for words after the cluster's name, which probably are a command.
func withDashHint(err error, arguments []string) error {
	if err == nil || len(arguments) < 2 {
		return err
	}
	return withHint(err, "Put -- before a command and its flags, as in: slipway tunnel prod -- kubectl get pods -A")
}

func (t *tool) tunnel(ctx context.Context, target targetFlags, name, file string, argv []string) error {
	m, cluster, err := t.findCluster(ctx, target, name, destructiveUse)
	if err != nil {
		return err
	}
	text, err := operations.ReadKubeconfig(ctx, m.client, cluster)
	if err == nil {
		_, err = t.wiring.WorkloadConfig(text) // kubectl would run a program that the Secret names
	}
	if err != nil {
		return err
	}
	connected, disconnect := context.WithCancel(context.WithoutCancel(ctx)) // a command may clean up after Ctrl-C
	defer disconnect()
	text = t.newPlanner(m, planFlags{}).Route(connected, client.ObjectKeyFromObject(cluster), text)
	if file == "" {
		return t.runWithKubeconfig(ctx, text, argv)
	}
	if err := writePrivateFile(file, text); err != nil {
		return err
	}
	fmt.Fprintln(t.err, "Until Ctrl-C, this works:", shell.Command("kubectl --kubeconfig %s get nodes", file))
	<-ctx.Done()
	return nil
}

func (t *tool) runWithKubeconfig(ctx context.Context, kubeconfig []byte, argv []string) error {
	folder, err := os.MkdirTemp("", "slipway-tunnel-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	file := filepath.Join(folder, "kubeconfig")
	if err := writePrivateFile(file, kubeconfig); err != nil {
		return err
	}
	child := exec.CommandContext(ctx, argv[0], argv[1:]...)
	child.Env, child.Cancel = append(os.Environ(), "KUBECONFIG="+file), func() error { return child.Process.Signal(syscall.SIGTERM) }
	child.Stdin, child.Stdout, child.Stderr = os.Stdin, terminal.Unwrap(t.out), terminal.Unwrap(t.err)
	if err := child.Run(); err != nil {
		return fmt.Errorf("%s: %w", argv[0], err)
	}
	return nil
}
