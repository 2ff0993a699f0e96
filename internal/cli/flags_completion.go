// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) completionCommand() *cobra.Command {
	shells := []string{"bash", "fish", "powershell", "zsh"}
	return &cobra.Command{
		Use:   "completion SHELL",
		Short: "Print a completion script for a shell",
		Long:  "Print a script that completes commands, flags and cluster names in bash, fish, powershell or zsh.",
		Example: `  # bash, for this session
  source <(slipway completion bash)

  # zsh, permanently
  slipway completion zsh > "${fpath[1]}/_slipway"`,
		ValidArgs: shells,
		Args: func(command *cobra.Command, arguments []string) error {
			if len(arguments) != 1 {
				return operations.UsageErrorf("%s needs a shell: %s", command.CommandPath(), sortedList(shells))
			}
			return nil
		},
		RunE: func(command *cobra.Command, arguments []string) error {
			root, out := command.Root(), terminal.Unwrap(t.out)
			switch arguments[0] {
			case "bash":
				return root.GenBashCompletionV2(out, true)
			case "fish":
				return root.GenFishCompletion(out, true)
			case "powershell":
				return root.GenPowerShellCompletionWithDesc(out)
			case "zsh":
				return root.GenZshCompletion(out)
			default:
				return operations.UsageErrorf("unknown shell %q; use one of: %s", arguments[0], sortedList(shells))
			}
		},
	}
}
