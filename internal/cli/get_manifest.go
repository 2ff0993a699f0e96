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
	var withSettings bool
	command := &cobra.Command{
		Use: "manifest CLUSTER", Aliases: []string{"manifests"}, Short: "Print the objects of a cluster as a file to edit and apply",
		Long: `Print the objects that define a cluster as a file for slipway apply, without their status and the fields that
controllers maintain. For a cluster with a class, that is only the Cluster. Otherwise its infrastructure,
control plane, workers, templates and health checks are included. A note names the ClusterSettings that apply
to the Cluster; --settings prints them too.

The manifest has no Secrets and no Machines, so it is no backup. It does have the values of variables and the
files of machines, which can be passwords. Get a fresh manifest before each change, because an old one still
has the old version and the old numbers of machines.`,
		Example: `  slipway get manifest demo > demo.yaml

  # after you have edited the file
  slipway apply -f demo.yaml`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.getManifest(command.Context(), flags, arguments[0], output, withSettings)
		},
		ValidArgsFunction: t.completeClusters(&flags),
	}
	flags.addFlags(command)
	output.addFlag(command)
	command.Flags().BoolVar(&withSettings, "settings", false, "include the ClusterSettings that apply to the Cluster, which may also select others")
	return command
}

func (t *tool) getManifest(ctx context.Context, flags targetFlags, name string, output format, withSettings bool) error {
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
	read := clustertree.NewTemplateReader(ctx, m.client, cluster.Namespace)
	objects, err := listing.Manifest(tree, read)
	if err != nil {
		return err
	}
	notes, err := listing.SettingsNotes(ctx, m.client, tree, withSettings)
	if err != nil {
		return err
	}
	if withSettings {
		first, err := listing.Settings(tree, read)
		if err != nil {
			return err
		}
		objects = append(first, objects...)
	}
	for _, note := range notes {
		t.printNote("%s", note)
	}
	return printObjects(t.out, output, objects)
}
