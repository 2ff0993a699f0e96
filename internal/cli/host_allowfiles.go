// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
)

func (t *tool) hostAllowFilesCommand() *cobra.Command {
	var request inventory.FilesRequest
	command := t.hostVerbCommand(&cobra.Command{
		Use: "allow-files [NAME...]", Short: "Let Clusters write files, set sysctls and load kernel modules on Hosts",
		Long: `Allow the variables files, groupFiles, sysctls and kernelModules of the built-in classes on the Hosts. Everyone who
may edit a Cluster in their namespace can then become root on them. Work that was blocked continues.

--cluster selects the Hosts that the cluster uses now. Name its spare Hosts too, or no new machine can use them.

--withdraw removes nothing from a host. Its machine keeps running, and gets no new or changed files. Until you
remove the variables, no rollout replaces the machines of its group.`,
		Example: `  slipway host allow-files node-1 node-2
  slipway host allow-files --cluster demo
  slipway host allow-files node-1 --withdraw`,
		Args: func(_ *cobra.Command, names []string) error {
			request.Names = names
			return request.Validate()
		},
	}, func(ctx context.Context, _ *managementCluster, v inventory.Inventory, _ []string) error {
		return v.AllowFiles(ctx, request)
	})
	command.Flags().StringVar(&request.Cluster, "cluster", "", "select the Hosts of this cluster instead of naming them")
	command.Flags().BoolVar(&request.Withdraw, "withdraw", false, "withdraw the permission")
	return command
}
