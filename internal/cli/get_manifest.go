// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/listing"
)

func (t *tool) getManifestCommand() *cobra.Command {
	var flags targetFlags
	var output format
	command := &cobra.Command{
		Use: "manifest CLUSTER", Aliases: []string{"manifests"}, Short: "Print the objects of a cluster as a file to edit and apply",
		Long: `Print the objects that define a cluster, without their status and the records of controllers. With a class, that
is the Cluster. Without one, its infrastructure, control plane, workers, templates and health checks follow.

The manifest has no Secrets and no Machines, so it is no backup. It does have the values of variables and
the files of machines, which can be passwords. Get a new one for each change: an old one also has the old
version and the old numbers of machines.`,
		Example: `  slipway get manifest demo > demo.yaml

  # after you have edited the file
  slipway apply -f demo.yaml`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.getManifest(command.Context(), flags, arguments[0], output)
		},
		ValidArgsFunction: t.completeClusters(&flags),
	}
	flags.addFlags(command)
	output.addFlag(command)
	return command
}

func (t *tool) getManifest(ctx context.Context, flags targetFlags, name string, output format) error {
	m, cluster, err := t.findCluster(ctx, flags, name, harmlessUse)
	if err != nil {
		return err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err != nil {
		return err
	}
	if tree.Cluster == nil {
		return clusterNotFound(cluster.Namespace, name, nil)
	}
	objects, err := listing.Manifest(tree, clustertree.NewTemplateReader(ctx, m.client, cluster.Namespace))
	if err != nil {
		return err
	}
	return printObjects(t.out, output, objects)
}
