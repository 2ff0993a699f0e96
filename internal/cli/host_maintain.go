// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

func (t *tool) hostMaintainCommand() *cobra.Command {
	var done, allowOutage, moveVolumes bool
	var timeout time.Duration
	command := t.hostVerbCommand(&cobra.Command{
		Use: "maintain HOST", Short: "Drain a Host for maintenance, and suspend its automatic repair", Args: oneName("host"),
		Long: `Drain the node of a Host, and wait until you can switch the host off. A control plane first passes its API
clients and the leadership of etcd to the other control planes; these must be enough to keep the quorum. Until
you end the maintenance with --done, the machine is not repaired, updated or replaced, and the Host is not
assigned to a new Machine.

--done waits until the node is Ready and takes Pods again. If you had cordoned the node yourself, it stays
cordoned.`,
		Example: "  slipway host maintain node-1\n  slipway host maintain node-1 --done",
	}, func(ctx context.Context, _ *managementCluster, v inventory.Inventory, names []string) error {
		switch {
		case done:
			return v.HandBack(ctx, names[0], timeout)
		case moveVolumes:
			p := newProgress(t.err, t.now)
			err := v.MoveVolumes(ctx, names[0], allowOutage, volumeops.Tasks{Report: p.showTask}, func(summary string) {
				p.done("")
				v.Report("%s.", summary)
			})
			if err != nil {
				p.failTask()
				return err
			}
		}
		return v.Maintain(ctx, names[0], allowOutage, timeout)
	})
	command.Flags().BoolVar(&done, "done", false, "end the maintenance, and return the Host to service")
	command.Flags().BoolVar(&allowOutage, "allow-outage", false,
		"also drain the only control plane, so that the API stops with the host; with --move-volumes, also stop Pods whose PodDisruptionBudget never allows it")
	command.Flags().BoolVar(&moveVolumes, "move-volumes", false, "first move its local volumes to other machines, where they stay")
	addTimeoutFlag(command, &timeout, 30*time.Minute, positiveOnly, "fail after this time; the controllers continue")
	return command
}
