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
		Use: "maintain HOST", Short: "Drain a Host and suspend its repair, until you hand it back", Args: oneName("host"),
		Long: `Drain the node of a Host, and wait until you can switch the host off. A control plane hands over its clients
and the leadership of etcd, if the others keep the quorum. Until you hand the Host back with --done, its
machine is neither repaired, updated nor replaced, and no new machine gets the Host.

--done waits until the node is Ready and takes Pods again. A cordon of your own stays.`,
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
	command.Flags().BoolVar(&done, "done", false, "hand the Host back")
	command.Flags().BoolVar(&allowOutage, "allow-outage", false,
		"also drain a single control plane, whose API stops with its host; with --move-volumes, also stop Pods whose budget never allows it")
	command.Flags().BoolVar(&moveVolumes, "move-volumes", false, "first move its local volumes to other machines, where they stay")
	addTimeoutFlag(command, &timeout, 30*time.Minute, positiveOnly, "fail after this time; the controllers continue")
	return command
}
