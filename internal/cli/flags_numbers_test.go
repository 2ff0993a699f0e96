// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestNumbersInFlagsAreDecimal(t *testing.T) {
	tool, _, _ := newTool()
	checked := 0
	forEachCommand(tool.rootCommand(), func(command *cobra.Command) {
		command.Flags().VisitAll(func(flag *pflag.Flag) {
			if !strings.Contains(flag.Value.Type(), "int") {
				return
			}
			checked++
			if err := flag.Value.Set("010"); err != nil || flag.Value.String() != "10" {
				t.Errorf("%s --%s 010: got %s, %v", command.CommandPath(), flag.Name, flag.Value, err)
			}
		})
	})
	if checked == 0 {
		t.Error("no flag takes a number")
	}
}
