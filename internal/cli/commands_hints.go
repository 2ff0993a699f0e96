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
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// unknownCommandError names the command for the purpose of the arguments, or one with a similar spelling, or else all.
func unknownCommandError(command *cobra.Command, arguments ...string) error {
	word, _, _ := strings.Cut(arguments[0], "/")
	have, path := subcommandNames(command), command.CommandPath()
	if advice := adviceFor(command, word); advice != "" {
		return operations.UsageErrorf("unknown command %q; %s", word, advice)
	}
	if other := swappedCommand(command.Root(), slices.Concat(pathOf(command), []string{word}, arguments[1:])); other != nil {
		return operations.UsageErrorf("unknown command %q; did you mean: %s %s?", word, other.Parent().CommandPath(), other.Use)
	}
	if closest := misspelled(word, have); len(closest) > 0 {
		return operations.UsageErrorf("unknown command %q; did you mean: %s %s?", word, path, strings.Join(closest, " or "+path+" "))
	}
	err := operations.UsageErrorf("unknown command %q; %s has: %s", word, path, strings.Join(have, ", "))
	if child := subcommand(command, "cluster"); child != nil && len(arguments) == 1 && word == arguments[0] && kindOfWord(word) == nil {
		return withHint(err, "For a cluster with this name: %s %s", child.CommandPath(), shell.Quote(word))
	}
	return err
}

// swappedCommand finds "create cluster" for "cluster create", and "host remove" for "delete host".
func swappedCommand(root *cobra.Command, words []string) *cobra.Command {
	if len(words) < 2 {
		return nil
	}
	if group := subcommand(root, words[1]); group != nil {
		return subcommand(group, words[0])
	}
	return nil
}

// flagError explains a wrong flag. For an unknown one it suggests similar flags, or the subcommand that has it.
func flagError(command *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	var name, typed string
	if errors.As(err, &unknown) {
		name = unknown.GetSpecifiedName()
		typed = "--" + name
		if unknown.GetSpecifiedShortnames() != "" {
			typed = "-" + name
		}
		// This comes first, because the value of an unknown flag looks like an unknown subcommand.
		if advice := adviceFor(command, typed); advice != "" {
			return operations.UsageErrorf("unknown flag %s; %s", typed, advice)
		}
	}
	if word, _ := placeholder(command); word == "" && command.HasSubCommands() && command.Flags().NArg() > 0 {
		return unknownCommandError(command, command.Flags().Args()...) // the flag is only a consequence
	}
	if invalid, found := errors.AsType[*pflag.InvalidValueError](err); found && invalid.GetFlag().Value.Type() == "duration" {
		return operations.UsageErrorf("invalid argument %q for %q flag: use a number with the unit s, m or h, such as 48h for two days",
			invalid.GetValue(), "--"+invalid.GetFlag().Name)
	}
	if unknown == nil {
		return operations.UsageErrorf("%s", err)
	}
	var owners, have []string
	for _, child := range command.Commands() {
		if child.Flags().Lookup(name) != nil || len(typed) == 2 && child.Flags().ShorthandLookup(name) != nil {
			owners = append(owners, child.CommandPath())
		}
	}
	if len(owners) > 0 {
		return operations.UsageErrorf("%s is a flag of: %s", typed, strings.Join(owners, ", "))
	}
	command.Flags().VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden {
			have = append(have, flag.Name)
		}
	})
	if closest := similarFlags(name, have); len(closest) > 0 {
		return operations.UsageErrorf("unknown flag %s; did you mean --%s?", typed, strings.Join(closest, " or --"))
	}
	return operations.UsageErrorf("unknown flag %s", typed)
}

// misspelled returns the names that differ by a typing error. A name that only contains the word, or is a part of it, usually has another
// meaning: --name and --namespace, --to-kubeconfig and --kubeconfig.
func misspelled(word string, names []string) []string {
	letters := func(text string) []byte { return slices.Sorted(slices.Values([]byte(text))) }
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		distance := editDistance(word, name)
		return len(word) < 3 || distance > 2 || distance == 2 && len(name) < 9 && !slices.Equal(letters(word), letters(name))
	})
}

// similarFlags returns the flags with a similar spelling, or else the ones that contain all words of the name.
func similarFlags(name string, have []string) []string {
	if found := misspelled(name, have); len(found) > 0 {
		return found
	}
	return slices.DeleteFunc(slices.Clone(have), func(flag string) bool {
		words := strings.Split(flag, "-")
		return slices.ContainsFunc(strings.Split(name, "-"), func(given string) bool {
			return !slices.Contains(words, given) && !slices.Contains(words, strings.TrimSuffix(given, "s"))
		})
	})
}

// exampleObject returns an example of a KIND/NAME argument, with the user's word if possible.
func exampleObject(command *cobra.Command, word string) string {
	if (command.Name() == "why" || command.Name() == "status") && word != "" && !strings.Contains(word, "/") {
		return fmt.Sprintf("cluster/%s", word)
	}
	return "machinedeployment/demo-workers"
}

// warnf prints a warning of the command itself.
func (t *tool) warnf(format string, values ...any) {
	fmt.Fprintln(t.err, "Warning: "+terminal.EscapeLine(fmt.Sprintf(format, values...)))
}
