// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
)

// Parts that --disable switches off.
const (
	PartDocker  = creation.ProviderDocker
	PartMemory  = creation.ProviderMemory
	PartHosts   = creation.ProviderHosts
	PartCharts  = "charts"
	PartBuilds  = "builds"
	PartV1Beta1 = "v1beta1"
	// PartCore stands for all controllers except the infrastructure providers. Only slipway controllers can run without them.
	PartCore = "core"

	noParts = "none"
)

var optionalParts = []string{PartBuilds, PartCharts, PartDocker, PartHosts, PartMemory, PartV1Beta1}

// Disabled lists the parts of Slipway that are switched off.
type Disabled []string

// Has reports whether a part is switched off.
func (d Disabled) Has(part string) bool { return slices.Contains(d, part) }

// flagValue returns the argument of --disable for these parts.
func (d Disabled) flagValue() string {
	if len(d) == 0 {
		return noParts
	}
	return strings.Join(d, ",")
}

func addDisableFlag(command *cobra.Command, into *[]string, defaultText string, further ...string) {
	text := "switch off the built-in providers docker, hosts and memory, the installation of Helm charts (charts), " +
		"automatic builds of bundles and images (builds), or the API version v1beta1; "
	if slices.Contains(further, PartCore) {
		text += "core, to run only providers beside Cluster API's managers; "
	}
	command.Flags().StringSliceVar(into, "disable", nil, text+"or none (default: "+defaultText+")")
	values := slices.Concat(optionalParts, further, []string{noParts})
	_ = command.RegisterFlagCompletionFunc("disable", cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}

// parseDisabled returns the sorted parts of --disable: nil without the flag, and an empty list for none.
func parseDisabled(values []string, further ...string) (Disabled, error) {
	if values == nil {
		return nil, nil
	}
	parts := Disabled{}
	if slices.Equal(values, []string{noParts}) {
		return parts, nil
	}
	known := slices.Concat(optionalParts, further)
	for _, value := range values {
		if !slices.Contains(known, value) {
			return nil, operations.UsageErrorf("--disable: %q is not one of %s; use %s alone to enable all", value, strings.Join(known, ", "), noParts)
		}
		parts = append(parts, value)
	}
	slices.Sort(parts)
	return slices.Compact(parts), nil
}
