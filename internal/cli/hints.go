// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// unknownCommandError suggests a similar command, or the only subcommand.
func unknownCommandError(command *cobra.Command, argument string) error {
	have := subcommandNames(command)
	path := command.CommandPath()
	if closest := similarNames(argument, have); len(closest) > 0 {
		return operations.UsageErrorf("unknown command %q; did you mean: %s %s?", argument, path, closest[0])
	}
	if len(have) == 1 {
		return operations.UsageErrorf("unknown command %q; did you mean: %s %s %s?", argument, path, have[0], argument)
	}
	return operations.UsageErrorf("unknown command %q; %s has: %s", argument, path, strings.Join(have, ", "))
}

// flagError explains a wrong flag. For an unknown one it suggests similar flags, or the subcommand that has it.
func flagError(command *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) || unknown.GetSpecifiedShortnames() != "" {
		return operations.UsageErrorf("%s", err)
	}
	name := unknown.GetSpecifiedName()
	for _, child := range command.Commands() {
		if child.Flags().Lookup(name) != nil {
			return operations.UsageErrorf("--%s is a flag of: %s", name, child.CommandPath())
		}
	}
	var have []string
	command.Flags().VisitAll(func(flag *pflag.Flag) { have = append(have, flag.Name) })
	if closest := similarFlags(name, have); len(closest) > 0 {
		return operations.UsageErrorf("unknown flag --%s; did you mean --%s?", name, strings.Join(closest, " or --"))
	}
	return operations.UsageErrorf("unknown flag --%s", name)
}

// similarFlags returns the flags with a similar spelling, and the ones that contain all words of the name.
func similarFlags(name string, have []string) []string {
	found := similarNames(name, have)
	for _, flag := range have {
		words := strings.Split(flag, "-")
		all := !slices.ContainsFunc(strings.Split(name, "-"), func(given string) bool {
			return !slices.ContainsFunc(words, func(word string) bool {
				return len(word) > 2 && len(given) > 2 && (strings.HasPrefix(word, given) || strings.HasPrefix(given, word))
			})
		})
		if all && !slices.Contains(found, flag) {
			found = append(found, flag)
		}
	}
	return found
}

// exampleObject returns an example of a KIND/NAME argument, with the user's word if possible.
func exampleObject(command *cobra.Command, word string) string {
	if command.Name() == "why" && word != "" && !strings.Contains(word, "/") {
		return fmt.Sprintf("cluster/%s", word)
	}
	return "machinedeployment/demo-workers"
}

// warnf prints a warning of the command itself.
func (t *tool) warnf(format string, values ...any) {
	fmt.Fprintln(t.err, "Warning: "+terminal.EscapeLine(fmt.Sprintf(format, values...)))
}
