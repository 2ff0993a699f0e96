// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// linuxCommand is a command that the clients for macOS and Windows refuse.
type linuxCommand struct {
	advice string
	// unless is a flag with which the command needs only a kubeconfig.
	unless string
}

const (
	whereUpRuns    = "run it on the Linux machine of slipway up"
	whereImagesAre = "run it on the Linux machine of the management cluster"
)

var linuxCommands = map[string]linuxCommand{
	"up": {advice: "run it with --listen-address on a Linux server or virtual machine, create a kubeconfig there with slipway access grant, " +
		"and pass that file here with --kubeconfig"},
	"down":              {advice: whereUpRuns},
	"reset":             {advice: whereUpRuns},
	"status":            {advice: whereUpRuns + ", or list the clusters with: slipway get clusters"},
	"audit":             {advice: whereUpRuns},
	"access grant":      {advice: whereUpRuns},
	"access list":       {advice: whereUpRuns, unless: "kubeconfig"},
	"access revoke":     {advice: whereUpRuns, unless: "kubeconfig"},
	"backup":            {advice: whereUpRuns + ", or back up the clusters' objects with --kubeconfig", unless: "kubeconfig"},
	"backup schedule":   {advice: whereUpRuns},
	"restore":           {advice: whereUpRuns},
	"controllers":       {advice: "run it on a Linux machine, or install the controllers in a Kubernetes cluster with their Helm chart"},
	"pivot":             {advice: whereImagesAre},
	"image build":       {advice: whereImagesAre},
	"image binaries":    {advice: whereImagesAre},
	"image add-package": {advice: whereImagesAre},
	"image list":        {advice: whereImagesAre + ", or list the loaded images of a cluster with --cluster", unless: "cluster"},
}

// refuseLinuxCommands keeps these commands with their help on other systems, so that the manual fits all.
func refuseLinuxCommands(root *cobra.Command) *cobra.Command {
	if platform.IsLinux() {
		return root
	}
	for path, rule := range linuxCommands {
		command, _, _ := root.Find(strings.Fields(path)) // a test checks the paths
		if rule.unless == "" {
			command.Short += " (needs Linux)"
		}
		run := command.RunE
		command.RunE = func(command *cobra.Command, arguments []string) error {
			if flag := command.Flags().Lookup(rule.unless); flag != nil && flag.Value.String() != "" {
				return run(command, arguments)
			}
			return platform.RequireLinux(command.CommandPath(), rule.advice)
		}
	}
	return root
}
