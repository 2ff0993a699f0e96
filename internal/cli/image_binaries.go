// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/operations"
)

func (t *tool) imageBinariesCommand() *cobra.Command {
	var given string
	var from buildFlags
	command := &cobra.Command{
		Use:   "binaries",
		Short: "Build the Kubernetes binaries of a version, and print their directory",
		Long: `Build the binaries of Kubernetes and etcd for slipway up and node images, and print their directory.
This needs neither root nor a container engine.`,
		Example: `  $(slipway image binaries)/kubectl version --client`,
		Args:    noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			version, err := operations.ParseKubernetesVersion(given)
			if err != nil {
				return err
			}
			p := newProgress(t.err, t.now)
			folder, err := parts.Binaries(command.Context(), from.options(version, p))
			if err != nil {
				p.failed()
				return err
			}
			_, err = fmt.Fprintln(t.out, folder)
			return err
		},
	}
	from.addSourceFlag(command)
	from.addFlags(command)
	addVersionFlag(command, &given)
	return command
}
