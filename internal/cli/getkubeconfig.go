// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/kubeconfigs"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) getKubeconfigCommand() *cobra.Command {
	var flags targetFlags
	var output format
	var merge bool
	var request kubeconfigs.Request
	command := &cobra.Command{
		Use:   "kubeconfig CLUSTER",
		Short: "Print the kubeconfig of a cluster, or add it to yours",
		Long: `Print the kubeconfig of a cluster, or write it to a file. It grants all rights in the cluster:
--output-file creates a file that only you can read.

--merge adds a context to the file of --output-file, else to that of $KUBECONFIG, else to ~/.kube/config.
The context has the cluster's name, with a number if that is taken. Other entries and the current context
stay as they are. Merge again to renew the credentials.`,
		Example: `  slipway get kubeconfig demo --merge
  kubectl --context demo get nodes

  slipway get kubeconfig demo --output-file demo.kubeconfig
  kubectl --kubeconfig demo.kubeconfig get nodes`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			switch {
			case merge && output != formatTable:
				return operations.UsageErrorf("--merge keeps the format of the file; remove --output")
			case merge:
				return t.mergeKubeconfig(command.Context(), flags, arguments[0], request)
			case request.Name != "" || request.Overwrite:
				return operations.UsageErrorf("--context-name and --overwrite need --merge")
			}
			return t.getKubeconfig(command.Context(), flags, arguments[0], output, request.File)
		},
		ValidArgsFunction: t.completeClusters(&flags),
	}
	flags.addFlags(command)
	output.addFlag(command)
	f := command.Flags()
	f.StringVar(&request.File, "output-file", "", "write to this file, readable only by you, instead of standard output")
	f.BoolVar(&merge, "merge", false, "add the cluster to your kubeconfig as a context, and keep the current context")
	f.StringVar(&request.Name, "context-name", "", "with --merge, the name of the new context (default: that of the cluster)")
	f.BoolVar(&request.Overwrite, "overwrite", false, "with --merge, replace a context of this name that was merged for another cluster")
	_ = command.MarkFlagFilename("output-file")
	return command
}

func (t *tool) getKubeconfig(ctx context.Context, flags targetFlags, name string, output format, file string) error {
	m, cluster, err := t.findCluster(ctx, flags, name, harmlessUse)
	if err != nil {
		return err
	}
	text, err := operations.ReadKubeconfig(ctx, m.client, cluster)
	if err != nil {
		return err
	}
	if output == formatJSON {
		converted, err := yaml.YAMLToJSON(text)
		if err != nil {
			key := client.ObjectKey{Namespace: cluster.Namespace, Name: credentials.KubeconfigSecretName(name)}
			return fmt.Errorf("Secret %s has an invalid kubeconfig (%s); delete the Secret to create it again", key, phrase.OneLine(err.Error()))
		}
		var printed bytes.Buffer
		if err := output.print(&printed, json.RawMessage(converted)); err != nil {
			return err
		}
		text = printed.Bytes()
	}
	if file != "" {
		return writePrivateFile(file, text)
	}
	_, err = terminal.Unwrap(t.out).Write(text)
	return err
}

func (t *tool) mergeKubeconfig(ctx context.Context, flags targetFlags, name string, request kubeconfigs.Request) error {
	m, cluster, err := t.findCluster(ctx, flags, name, harmlessUse)
	if err != nil {
		return err
	}
	if request.Kubeconfig, err = operations.ReadKubeconfig(ctx, m.client, cluster); err != nil {
		return err
	}
	request.Cluster, request.List = cluster, filepath.SplitList(os.Getenv(clientcmd.RecommendedConfigPathEnvVar))
	request.Home, _ = os.UserHomeDir() // Merge reports it if it is needed
	if home, err := datadir.DefaultHome(); err == nil {
		request.Generated = filepath.Join(home, "kubeconfig")
	}
	result, err := kubeconfigs.Merge(ctx, request)
	if err != nil {
		return err
	}
	for _, note := range result.Notes {
		t.printNote("%s", note)
	}
	fmt.Fprintln(t.out, terminal.EscapeLine(fmt.Sprintf("Context %s in %s is for Cluster %s. The current context is unchanged; try:",
		result.Context, result.File, client.ObjectKeyFromObject(cluster))))
	fmt.Fprintln(t.out, "  "+terminal.EscapeLine(result.Command))
	return nil
}
