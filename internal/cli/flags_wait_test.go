// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestLimitsOfAllCommands(t *testing.T) {
	acceptsZero := []string{
		"check cluster", "image load", "image forget", "plan", "provider install", "provider upgrade", "registries set", "registries unset", "rollout status",
	}
	forEachCommand(Commands(Wiring{}), func(command *cobra.Command) {
		path := strings.Join(pathOf(command), " ")
		for _, name := range []string{"wait", "timeout", "plan-timeout"} {
			if command.Flags().Lookup(name) == nil {
				continue
			}
			for value, refused := range map[string]bool{"-1s": true, "1s": false, "0": name == "timeout" && !slices.Contains(acceptsZero, path)} {
				line := fmt.Sprintf("%s --%s=%s", path, name, value)
				if got := meaning(line); strings.HasPrefix(got, "error: --"+name+" must") != refused {
					t.Errorf("slipway %s: %s; want a refusal: %t (see addWaitFlag and addTimeoutFlag)", line, got, refused)
				}
			}
		}
	})
}
