// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
)

func (t *tool) imageAddPackageCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "add-package FILE",
		Short: "Add Slipway's package of another architecture, for hosts that have it",
		Long: `Make Slipway's binaries for another CPU architecture available, such as arm64 on an amd64 machine. FILE is
Slipway's .deb or .tar.gz for that architecture; the command checks it and copies its binaries into the cache.
Bundles, add-ons, volume backups and slipway pivot then work for such hosts without a Go compiler.

The package must have the version of this program. Run the command as the user of slipway up, with its
SLIPWAY_CACHE, and again after each update of Slipway. Nothing is installed on this machine.`,
		Example: "  slipway image add-package slipway_VERSION_arm64.deb",
		Args: func(command *cobra.Command, arguments []string) error {
			if len(arguments) != 1 {
				return operations.UsageErrorf("%s needs one file: a .deb or .tar.gz of Slipway", command.CommandPath())
			}
			return nil
		},
		RunE: func(command *cobra.Command, arguments []string) error {
			p := newProgress(t.err, t.now)
			architecture, err := parts.AddPackage(command.Context(), buildFlags{}.options("", p), arguments[0], t.wiring.Version)
			if err != nil {
				p.failed()
				return err
			}
			_, err = fmt.Fprintf(t.out, "Added the binaries of Slipway %s for %s hosts.\n", t.wiring.Version, architecture)
			return err
		},
	}
}

// noteMissingPackage names the step without which machines could not use some of the Hosts.
func (t *tool) noteMissingPackage(m *managementCluster, list []hostsv1.Host) {
	for _, architecture := range bundles.Architectures {
		has := func(host hostsv1.Host) bool { return host.Status.System.Architecture == architecture }
		if slices.ContainsFunc(list, has) && m.isLocal() && machineimage.NeedsPackage(architecture) {
			t.printNote("this machine has neither Go nor Slipway's binaries for %s hosts; %s", architecture, parts.PackageAdvice(architecture))
		}
	}
}
