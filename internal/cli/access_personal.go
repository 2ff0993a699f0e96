// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/model/credentials/personal"
	"github.com/slipway-project/slipway/internal/operations/access/kubeconfigs"
)

func addPersonalFlags(command *cobra.Command, request *personal.Request) {
	command.Flags().StringVar((*string)(&request.Role), "role", "", "viewer or admin, for a personal certificate (default: the highest that you may have)")
	command.Flags().DurationVar(&request.Lifetime, "expires", personal.DefaultLifetime, "lifetime of each personal certificate, at most 24h")
}

func (t *tool) accessCredentialCommand() *cobra.Command {
	var flags targetFlags
	var request personal.Request
	command := &cobra.Command{
		Use:   "credential CLUSTER",
		Short: "Print your personal certificate of a cluster, for kubectl",
		Long: `Print your personal certificate of a cluster and its key, as an ExecCredential. The kubeconfigs of
slipway get kubeconfig --personal run this command, which caches and renews the certificate.`,
		Example: `  slipway access credential demo --namespace team-a --context alice@team-a`,
		Args:    oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			request.Cluster = client.ObjectKey{Namespace: flags.offlineNamespace(), Name: arguments[0]}
			return t.printCredential(command.Context(), flags, request)
		},
		ValidArgsFunction: t.completeClusters(&flags),
	}
	flags.addFlags(command)
	addPersonalFlags(command, &request)
	return command
}

func (t *tool) printCredential(ctx context.Context, flags targetFlags, request personal.Request) error {
	if err := kubeconfigs.CheckPersonal(request); err != nil {
		return err
	}
	home, _ := datadir.DefaultHome() // personal kubeconfigs set $KUBECONFIG
	source := findKubeconfig(flags.kubeconfig, os.Getenv(clientcmd.RecommendedConfigPathEnvVar), home)
	if flags.context == "" {
		loaded, err := source.loadConfig("")
		if err != nil {
			return err
		}
		flags.context = loaded.contextName
	}
	profile, err := kubeconfigs.NewProfile(request, source.paths, flags.context, "")
	if err != nil {
		return err
	}
	answer, err := t.plugin(profile).Run(ctx)
	if err != nil {
		return err
	}
	output := formatJSON
	return output.print(t.out, answer)
}

func (t *tool) plugin(profile kubeconfigs.Profile) kubeconfigs.Plugin {
	return kubeconfigs.Plugin{Profile: profile, Now: t.now, Warn: t.warnf, Management: func() (*rest.Config, error) {
		loaded, err := kubeconfigSource{paths: profile.Files, origin: "the personal kubeconfig"}.loadConfig(profile.Context)
		if err != nil {
			cause, _, _ := strings.Cut(err.Error(), "; ") // the advice is about flags, which users of kubectl cannot pass
			return nil, fmt.Errorf("%s; restore that file of the management cluster, or get a new personal kubeconfig", cause)
		}
		return loaded.Config, nil
	}}
}

// personalKubeconfig gets the first certificate too, so that a refusal shows at once.
func (t *tool) personalKubeconfig(ctx context.Context, flags kubeconfigFlags) (text []byte, variant string, _ error) {
	loaded, _, err := flags.target.loadKubeconfig()
	if err != nil {
		return nil, "", err
	}
	replaced := flags.destination.File
	if flags.merge {
		replaced = ""
	}
	profile, err := kubeconfigs.NewProfile(flags.certificate, loaded.paths, loaded.contextName, replaced)
	if err != nil {
		return nil, "", err
	}
	credential, err := t.plugin(profile).Renew(ctx)
	if err != nil {
		return nil, "", err
	}
	subject := credential.Leaf().Subject
	t.printNote("you are %s in the group %s.", subject.CommonName, strings.Join(subject.Organization, ", "))
	if text, err = profile.Kubeconfig(credential.Endpoint); err != nil {
		return nil, "", err
	}
	return t.withNote(kubeconfigs.AddServers(ctx, text, credential.Endpoint.Servers)), profile.Variant(), nil
}
