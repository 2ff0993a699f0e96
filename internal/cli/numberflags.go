// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"regexp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-project/slipway/internal/operations"
)

type decimalValue struct{ pflag.Value }

func (v decimalValue) Set(text string) error {
	return v.Value.Set(operations.WithoutLeadingZeros(text))
}

var integerFlagType = regexp.MustCompile(`^u?int[0-9]*$`)

// useDecimalFlags changes the integer flags of a command and its subcommands, so that no new flag can forget it.
func useDecimalFlags(command *cobra.Command) {
	command.Flags().VisitAll(func(flag *pflag.Flag) {
		if integerFlagType.MatchString(flag.Value.Type()) {
			flag.Value = decimalValue{flag.Value}
		}
	})
	for _, child := range command.Commands() {
		useDecimalFlags(child)
	}
}
