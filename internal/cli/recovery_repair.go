// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/recovery"
)

func (t *tool) repairCommand() *cobra.Command {
	const example = "  slipway repair machine demo-control-plane-x7k2p"
	var flags targetFlags
	var request recovery.Repair
	command := &cobra.Command{
		Use: "machine NAME", Short: "Repair the services, manifests or etcd member of a machine, and keep the machine",
		Long: `Inspect a container or a host, repair the broken part, and wait until the machine works. Its volumes stay.

The command starts stopped services. On a host, it restores the files, units and kernel settings that Slipway
has installed, and deleted static Pod manifests of the control plane; your drop-ins stay. It rebuilds a damaged
etcd member if the other members are a healthy majority; the old data stays on the machine. If it restores
files, or finds no fault in a machine that does not work, it restarts containerd and the kubelet. Running
containers survive that. If the Node has room for a test Pod, it reports success only after one has started.`,
		Example: example + "\n" + example + " --rebuild-etcd",
		Args:    oneName("Machine"), ValidArgsFunction: t.completeNames(&flags, clustertree.MachineKind),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.repairMachine(command.Context(), flags, arguments[0], request)
		},
	}
	flags.addFlags(command)
	command.Flags().BoolVar(&request.RebuildEtcd, "rebuild-etcd", false, "rebuild the etcd member also without evidence of damage")
	addTimeoutFlag(command, &request.Timeout, 30*time.Minute, positiveOnly, "fail after this time; the controllers continue")
	return commandGroup("repair", "Repair a part of a machine, or the keys of a cluster", example, command, t.repairKeysCommand())
}

func (t *tool) repairMachine(ctx context.Context, flags targetFlags, name string, request recovery.Repair) error {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return err
	}
	if err := m.checkInstalled(); err != nil {
		return err
	}
	key, p := client.ObjectKey{Name: name}, newProgress(t.err, t.now)
	if key.Namespace, err = t.findNamespace(ctx, m, clustertree.MachineKind, name, destructiveUse); err != nil {
		return err
	}
	if _, err := m.getObject(ctx, clustertree.MachineKind, key); err != nil {
		return err
	}
	result, err := request.Run(ctx, m.client, key, t.now(), func(text string) { p.println("%s", text) })
	if err == nil {
		p.println("%s", result)
	}
	return err
}
