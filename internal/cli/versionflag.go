// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/nodeimage"
)

const sourceHelp = "checkout of slipway to build from (default: $SLIPWAY_SOURCE, else that of this program or the working directory, else the sources in this program)"

var versionPattern = regexp.MustCompile(`^v(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)([-+][-0-9A-Za-z_.+]*)?$`)

func parseKubernetesVersion(given string) (string, error) {
	return parseVersionFlag("--kubernetes-version", given)
}

// parseVersionFlag validates the version of a flag, and adds a missing v.
func parseVersionFlag(flag, given string) (string, error) {
	version := given
	if !strings.HasPrefix(version, "v") {
		version = "v" + version
	}
	if !versionPattern.MatchString(version) {
		return "", usageErrorf("%s: %q is not a complete version of Kubernetes, such as %s", flag, given, defaultKubernetesVersion)
	}
	return version, nil
}

// addVersionFlag adds --kubernetes-version, which completes to the buildable versions.
func addVersionFlag(command *cobra.Command, version *string) {
	command.Flags().StringVar(version, "kubernetes-version", defaultKubernetesVersion, "version of Kubernetes")
	_ = command.RegisterFlagCompletionFunc("kubernetes-version", func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		versions, _ := nodeimage.Versions("")
		return versions, cobra.ShellCompDirectiveNoFileComp
	})
}
