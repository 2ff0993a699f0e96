// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/operations"
)

const sourceHelp = "checkout of slipway to build from (default: $SLIPWAY_SOURCE, else that of this program or the working directory, else the sources in this program)"

// addVersionFlag adds --kubernetes-version, which completes to the buildable versions.
func addVersionFlag(command *cobra.Command, version *string) {
	usage := "version of Kubernetes, such as " + strings.Join(catalog.PinnedVersions(), " or ")
	command.Flags().StringVar(version, "kubernetes-version", operations.DefaultVersion, usage)
	_ = command.RegisterFlagCompletionFunc("kubernetes-version", func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		versions, _ := catalog.Versions("")
		return versions, cobra.ShellCompDirectiveNoFileComp
	})
}
