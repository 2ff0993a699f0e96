// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func commandsPage(root *cobra.Command) string {
	var p page
	p.block("# Commands")
	p.block("`slipway COMMAND --help` prints the same texts.")
	p.table("Command", "Purpose")
	all := withSubcommands(root)
	for _, command := range all[1:] {
		p.row("["+code(command.CommandPath())+"]("+anchor(command.CommandPath())+")", prose(command.Short))
	}
	for _, command := range all {
		writeCommand(&p, command)
	}
	return p.String()
}

func withSubcommands(command *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{command}
	for _, child := range command.Commands() {
		if child.IsAvailableCommand() {
			all = append(all, withSubcommands(child)...)
		}
	}
	return all
}

func writeCommand(p *page, command *cobra.Command) {
	command.InitDefaultVersionFlag()
	command.InheritedFlags() // adds inherited flags to Flags
	p.block("## %s", command.CommandPath())
	if command.HasAvailableSubCommands() {
		p.codeBlock(command.CommandPath() + " COMMAND")
	} else {
		p.codeBlock(command.UseLine())
	}
	for paragraph := range strings.SplitSeq(strings.TrimSpace(cmp.Or(command.Long, command.Short+".")), "\n\n") {
		if strings.Contains("\n"+paragraph, "\n ") { // lists and commands keep their layout
			p.codeBlock(paragraph)
		} else {
			p.block("%s", prose(paragraph))
		}
	}
	if len(command.Aliases) > 0 {
		p.block("Aliases: %s.", codeList(command.Aliases))
	}
	if command.HasAvailableFlags() {
		p.table("Flag", "Default", "Meaning")
		command.Flags().VisitAll(func(flag *pflag.Flag) { writeFlag(p, flag) })
	}
	if command.Example != "" {
		p.block("Examples:")
		p.codeBlock(strings.ReplaceAll("\n"+command.Example, "\n  ", "\n"))
	}
}

func writeFlag(p *page, flag *pflag.Flag) {
	if flag.Hidden || flag.Deprecated != "" {
		return
	}
	value, usage := pflag.UnquoteUsage(flag)
	form := "--" + flag.Name
	if flag.Shorthand != "" {
		form = "-" + flag.Shorthand + ", " + form
	}
	switch {
	case value != "" && flag.NoOptDefVal != "": // the value is optional
		form += "[=" + value + "]"
	case value != "":
		form += " " + value
	}
	byDefault := ""
	if !slices.Contains([]string{"", "false", "0s", "[]"}, flag.DefValue) {
		byDefault = code(flag.DefValue)
	}
	p.row(code(form), byDefault, prose(usage))
}
