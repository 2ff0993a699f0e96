// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

func (t *tool) providerCommand() *cobra.Command {
	command := commandGroup("provider", "Install and manage providers, such as the one for AWS", `  slipway provider install aws
  slipway provider list`, t.providerInstallCommand(false), t.providerListCommand(), t.providerInstallCommand(true), t.providerRemoveCommand())
	command.Aliases = []string{"providers"}
	return command
}

func (t *tool) providerListCommand() *cobra.Command {
	var flags targetFlags
	var output format
	command := &cobra.Command{
		Use:     "list",
		Short:   "List the providers with their versions, contracts and health",
		Example: `  slipway provider list -o json`,
		Args:    noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			return t.listProviders(command.Context(), flags, output)
		},
	}
	flags.addClusterFlags(command)
	output.addFlag(command)
	return command
}

func (t *tool) listProviders(ctx context.Context, flags targetFlags, output format) error {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return err
	}
	if err := m.checkInstalled(); err != nil {
		return err
	}
	providers, err := components.List(ctx, m.client, t.now())
	if err != nil {
		return err
	}
	if output != formatTable {
		return output.print(t.out, providers)
	}
	rows := [][]string{{"NAME", "VERSION", "CONTRACT", "NAMESPACE", "HEALTH"}}
	for _, provider := range providers {
		rows = append(rows, []string{provider.Name, provider.Version, cmp.Or(provider.Contract, "-"), provider.Namespace, string(provider.Health)})
	}
	if err := writeTable(t.out, rows); err != nil {
		return err
	}
	for _, provider := range providers {
		if provider.Message != "" {
			fmt.Fprintf(t.out, "\n%s: %s\n", provider.Name, describeHealth(provider))
		}
	}
	return nil
}

// describeHealth indents the output of the provider, so that no line of it looks like one of ours.
func describeHealth(provider components.Provider) string {
	text := phrase.OneLine(provider.Message)
	for line := range strings.Lines(provider.Output) {
		text += "\n  | " + strings.TrimSuffix(line, "\n")
	}
	return text
}

func (t *tool) providerRemoveCommand() *cobra.Command {
	var flags targetFlags
	var force bool
	command := &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove a provider that no cluster uses",
		Long: `Remove a provider: its process, webhooks, rights and Secrets. Its namespace and its CRDs stay, with
all their objects. To delete these too:

  kubectl delete crd -l cluster.x-k8s.io/provider=infrastructure-NAME`,
		Example: `  slipway provider remove aws`,
		Args:    oneName("provider"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.removeProvider(command.Context(), flags, components.FullName(arguments[0]), force)
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	flags.addClusterFlags(command)
	command.Flags().BoolVar(&force, "force", false, "remove it although clusters use it; they keep running, but cannot change or be deleted")
	return command
}

func (t *tool) removeProvider(ctx context.Context, flags targetFlags, name string, force bool) error {
	installer, err := t.connectInstaller(ctx, flags)
	if err != nil {
		return err
	}
	var inUse *components.InUseError
	err = installer.Remove(ctx, name, false)
	if errors.As(err, &inUse) && force {
		t.warnf("%s; without it, these clusters keep running, but cannot change or be deleted", inUse)
	}
	if err != nil && force {
		err = installer.Remove(ctx, name, true)
	}
	if errors.As(err, &inUse) {
		return withHint(err, "Delete its clusters first, or add --force to leave them without a provider")
	} else if err != nil {
		return err
	}
	fmt.Fprintf(t.out, "Provider %s removed. Its CRDs and their objects stay.\n", name)
	return nil
}
