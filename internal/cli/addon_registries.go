// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/addons/delivering"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/submit"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (t *tool) registriesCommand() *cobra.Command {
	const example = "  slipway registries set registries.yaml --cluster demo"
	set := t.deliveryCommand(features.Registries, &cobra.Command{
		Use:   "set FILE --cluster NAME",
		Short: "Replace the registry settings of a cluster",
		Long: `Store a file in the format of k3s's registries.yaml in a Secret, and wait until the machines use it. No
machine is replaced. containerd restarts when a machine gets its first settings or new credentials; Pods keep
running.

In a file for slipway apply, spec.registries.secretName of the ClusterSettings does the same: it names a
Secret with the key registries.yaml. FILE looks like this:

  mirrors:
    docker.io:                    # or "*"
      endpoint: ["https://mirror.example.com"]
  configs:
    mirror.example.com:
      auth: {username: ci, password: "secret"}   # or auth, identity_token, token
      tls: {ca_file: ca.crt}      # also cert_file, key_file, insecure_skip_verify
  disable-default-registry-endpoint: true        # never ask a registry that has mirrors`,
		Example: example,
		Args:    oneName("file"),
	}, func(ctx context.Context, call deliveryCall) error {
		settings, err := delivering.ReadRegistries(call.arguments[0])
		if err != nil {
			return err
		}
		return t.setRegistries(ctx, call, settings, "The registry settings are in effect")
	})
	unset := t.deliveryCommand(features.Registries, &cobra.Command{
		Use:   "unset --cluster NAME",
		Short: "Remove the registry settings from a cluster and its machines",
		Long: `Remove the registry settings from a cluster and its machines. In a file, an empty spec.registries.secretName
in the ClusterSettings does the same.`,
		Example: "  slipway registries unset --cluster demo",
		Args:    noArguments,
	}, func(ctx context.Context, call deliveryCall) error {
		return t.setRegistries(ctx, call, nil, "Removed the registry settings")
	})
	return commandGroup("registries", "Set the mirrors, CAs and credentials of image registries, such as for an air gap", example, set, unset)
}

func (t *tool) setRegistries(ctx context.Context, call deliveryCall, settings delivering.Registries, result string) error {
	if present := effective.Of(call.cluster).RegistriesSecret.Value; present != "" {
		t.printNote("the machines of Cluster %s give up the mirrors, CAs and credentials that Secret %s has now; pulls that need them fail unless "+
			"new settings have them too", call.cluster.Name, present)
	}
	if err := settings.Set(ctx, call.management.client, call.cluster, t.now()); err != nil {
		return err
	}
	return t.waitForDelivery(ctx, call.management, call.cluster, call.flags.timeout, result)
}

// registriesFlag is --registries of create cluster. It reads its file at once, before any build.
type registriesFlag struct{ delivering.Registries }

func (f *registriesFlag) String() string { return "" }

func (f *registriesFlag) Type() string { return "file" }

func (f *registriesFlag) Set(name string) (err error) {
	f.Registries, err = delivering.ReadRegistries(name)
	return err
}

// printManifests is the dry run of create cluster.
func (t *tool) printManifests(spec creation.Spec, flags createFlags, objects []*unstructured.Unstructured) error {
	if err := submit.CheckRegistries(spec, flags.registries.Registries); err != nil {
		return err
	}
	flags.registries.Annotate(objects[0])
	if flags.registries.Registries != nil {
		t.printNote("the Secret with the registry settings is not printed; machines wait until you run: %s",
			shell.Command("slipway registries set FILE --cluster %s%s", spec.Name, operations.NamespaceFlag(spec.Namespace)))
	}
	for _, object := range objects {
		object.SetResourceVersion("") // the mark of submit.Check
	}
	return printObjects(t.out, flags.output, objects)
}
