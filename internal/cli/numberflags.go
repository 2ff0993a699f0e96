// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"regexp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// leadingZeros make a number octal for pflag and YAML. People who type 010 mean ten.
var leadingZeros = regexp.MustCompile(`^([-+]?)0[0_]*([0-9][0-9_]*)$`)

func withoutLeadingZeros(number string) string { return leadingZeros.ReplaceAllString(number, "$1$2") }

type decimalValue struct{ pflag.Value }

func (v decimalValue) Set(text string) error { return v.Value.Set(withoutLeadingZeros(text)) }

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
