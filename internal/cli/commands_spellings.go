// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// verbSynonyms are other words for subcommands, in any group that has them.
var verbSynonyms = map[string]string{
	"ls": "list", "rm": "remove", "delete": "remove", "uninstall": "remove", "unpause": "resume", "ca": "authorities",
	"addon": "addons", "images": "image", "volumes": "volume", "registry": "registries", "dashboard": "ui", "log": "logs",
}

// commandSynonyms are other paths to commands with the same arguments.
var commandSynonyms = map[string]string{
	"class list": "get classes", "class ls": "get classes", "class get": "get classes", "class describe": "describe class",
	"get providers": "provider list", "get images": "image list", "get volumes": "volume list", "get addons": "addons list",
	"list": "get", "ls": "get", "snapshot save": "snapshot create",
}

// Respell returns a command line as cobra expects it: first the names of the commands, then flags and arguments. Cobra cannot
// find a command in "describe cluster/demo" or "get -A clusters".
func Respell(root *cobra.Command, line []string) []string {
	if last := len(line) - 1; last > 0 {
		switch line[0] {
		case "help":
			return slices.Concat(line[:1], Respell(root, line[1:]))
		case cobra.ShellCompRequestCmd, cobra.ShellCompNoDescRequestCmd: // the last word is incomplete
			return slices.Concat(line[:1], Respell(root, line[1:last]), line[last:])
		}
	}
	command := root
	var names, flags []string
	for len(line) > 0 && line[0] != "--" && len(names) == 0 && command.HasSubCommands() {
		if strings.HasPrefix(line[0], "-") && line[0] != "-" {
			count := 1
			if len(line) > 1 && needsValue(command, line[0]) {
				count = 2
			}
			flags, line = append(flags, line[:count]...), line[count:]
			continue
		}
		command, names = descend(command, line[0])
		line = line[1:]
	}
	// Never nil, for which cobra reads the arguments of the process.
	return append(pathOf(command), withWaitAsDuration(command, slices.Concat(names, flags, line))...)
}

// pathOf returns the words after the name of the program.
func pathOf(command *cobra.Command) []string { return strings.Fields(command.CommandPath())[1:] }

// descend returns the command that a word selects, and the argument that remains of the word.
func descend(command *cobra.Command, text string) (*cobra.Command, []string) {
	if child := subcommand(command, text); child != nil {
		return child, nil
	}
	word, name, _ := strings.Cut(text, "/")
	if child := subcommand(command, word); child != nil && command.HasParent() && kindOfWord(word) != nil {
		if name == "" || name[0] == '-' { // it must not become a flag
			name = text
		}
		return child, []string{name}
	}
	return command, []string{text}
}

func subcommand(command *cobra.Command, word string) *cobra.Command {
	var synonym *cobra.Command
	kind := kindOfWord(word)
	for _, child := range command.Commands() {
		if child.Name() == word || child.HasAlias(word) {
			return child
		}
		if child.Name() == verbSynonyms[word] || kind != nil && kind == kindOfWord(child.Name()) {
			synonym = child
		}
	}
	if path, found := commandSynonyms[strings.Join(append(pathOf(command), word), " ")]; found {
		synonym, _, _ = command.Root().Find(strings.Fields(path)) // a test checks the table
	}
	return synonym
}

// needsValue reports whether the next word is the value of a flag, in a command or one below it.
func needsValue(command *cobra.Command, word string) bool {
	var flag *pflag.Flag
	if name, long := strings.CutPrefix(word, "--"); long {
		flag = command.Flags().Lookup(name)
	} else if len(word) == 2 {
		flag = command.Flags().ShorthandLookup(word[1:])
	}
	if flag != nil {
		return flag.NoOptDefVal == ""
	}
	return slices.ContainsFunc(command.Commands(), func(child *cobra.Command) bool { return needsValue(child, word) })
}

// withWaitAsDuration translates kubectl's --wait=true and --wait=false. With a type of its own, the flag would show a default of 0s in the help.
func withWaitAsDuration(command *cobra.Command, words []string) []string {
	for i := 0; waitFlag(command) != nil && i < len(words) && words[i] != "--"; i++ {
		switch words[i] {
		case "--wait=true":
			words[i] = "--wait"
		case "--wait=false":
			words[i] = "--wait=0"
		}
	}
	return words
}
