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
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/personal"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/access/kubeconfigs"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

type kubeconfigFlags struct {
	target          targetFlags
	output          format
	merge, personal bool
	destination     kubeconfigs.Request
	certificate     personal.Request
}

func (t *tool) getKubeconfigCommand() *cobra.Command {
	var flags kubeconfigFlags
	request := &flags.destination
	command := &cobra.Command{
		Use:   "kubeconfig CLUSTER",
		Short: "Print the kubeconfig of a cluster, or add it to yours",
		Long: `Print the kubeconfig of a cluster, or write it to a file. It grants all rights in the cluster:
--output-file creates a file that only you can read.

With --personal, the kubeconfig identifies you by your own name, as a viewer or an administrator, and you need
no right to read Secrets. kubectl then calls slipway to get a short-lived certificate from the management
cluster.

--merge adds a context to the file of --output-file, else to that of $KUBECONFIG, else to ~/.kube/config.
The context has the cluster's name, with a number if that is taken. Other entries and the current context
stay as they are. Merge again to renew the credentials.

If the endpoint is a name without a DNS record, the kubeconfig has the address of a ready control plane.
Without --merge, it also has a context for each control plane.`,
		Example: `  slipway get kubeconfig demo --merge
  kubectl --context demo get nodes

  slipway get kubeconfig demo --output-file demo.kubeconfig
  kubectl --kubeconfig demo.kubeconfig get nodes

  slipway get kubeconfig demo --personal --merge
  kubectl --context demo-personal get nodes`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			switch {
			case flags.merge && flags.output != formatTable:
				return operations.UsageErrorf("--merge keeps the format of the file; remove --output")
			case !flags.personal && (command.Flags().Changed("role") || command.Flags().Changed("expires")):
				return operations.UsageErrorf("--role and --expires need --personal")
			case !flags.merge && (request.Name != "" || request.Overwrite):
				return operations.UsageErrorf("--context-name and --overwrite need --merge")
			}
			return t.getKubeconfig(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	addPersonalFlags(command, &flags.certificate)
	flags.output.addFlag(command)
	f := command.Flags()
	f.StringVar(&request.File, "output-file", "", "write to this file, readable only by you, instead of standard output")
	f.BoolVar(&flags.personal, "personal", false, "use short-lived certificates in your own name, instead of the administrator's")
	f.BoolVar(&flags.merge, "merge", false, "add the cluster to your kubeconfig as a context, and keep the current context")
	f.StringVar(&request.Name, "context-name", "", "with --merge, the name of the new context (default: that of the cluster)")
	f.BoolVar(&request.Overwrite, "overwrite", false, "with --merge, replace a context of this name that was merged for another cluster")
	_ = command.MarkFlagFilename("output-file")
	return command
}

func (t *tool) getKubeconfig(ctx context.Context, flags kubeconfigFlags, name string) error {
	if err := kubeconfigs.CheckPersonal(flags.certificate); err != nil {
		return err
	}
	m, cluster, err := t.findCluster(ctx, flags.target, name, harmlessUse)
	if err != nil {
		return err
	}
	request := flags.destination
	request.Cluster, flags.certificate.Cluster = cluster, client.ObjectKeyFromObject(cluster)
	if flags.personal {
		request.Kubeconfig, request.Variant, err = t.personalKubeconfig(ctx, flags)
	} else if request.Kubeconfig, err = operations.ReadKubeconfig(ctx, m.client, cluster); apierrors.IsForbidden(err) {
		return withHint(err, "For a kubeconfig in your own name, which needs no Secret, add --personal.")
	}
	if err != nil {
		return err
	}
	if !flags.personal {
		request.Kubeconfig = t.withNote(kubeconfigs.WithServers(ctx, m.client, cluster, request.Kubeconfig))
	}
	if flags.merge {
		return t.mergeKubeconfig(ctx, request)
	}
	return t.printKubeconfig(flags.certificate.Cluster, request.Kubeconfig, flags.output, request.File)
}

func (t *tool) withNote(kubeconfig []byte, note string) []byte {
	if note != "" {
		t.printNote("%s", note)
	}
	return kubeconfig
}

func (t *tool) printKubeconfig(cluster client.ObjectKey, text []byte, output format, file string) error {
	if output == formatJSON {
		converted, err := yaml.YAMLToJSON(text)
		if err != nil {
			key := client.ObjectKey{Namespace: cluster.Namespace, Name: credentials.KubeconfigSecretName(cluster.Name)}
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
	_, err := terminal.Unwrap(t.out).Write(text)
	return err
}

func (t *tool) mergeKubeconfig(ctx context.Context, request kubeconfigs.Request) error {
	request.List = filepath.SplitList(os.Getenv(clientcmd.RecommendedConfigPathEnvVar))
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
	fmt.Fprintln(t.out, terminal.EscapeLine(fmt.Sprintf("Context %s in %s is for Cluster %s/%s. The current context is unchanged; try:",
		result.Context, result.File, request.Cluster.GetNamespace(), request.Cluster.GetName())))
	fmt.Fprintln(t.out, "  "+terminal.EscapeLine(result.Command))
	return nil
}
