// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// manualPages returns a page of section 1 for each command, by file name. Pages are named like git's:
// slipway-create-cluster.1 describes slipway create cluster.
func manualPages(command *cobra.Command, version string) map[string][]byte {
	command.InitDefaultVersionFlag()
	pages := map[string][]byte{pageName(command) + ".1": manualPage(command, version)}
	for _, child := range command.Commands() {
		if child.IsAvailableCommand() {
			for name, page := range manualPages(child, version) {
				pages[name] = page
			}
		}
	}
	return pages
}

func pageName(command *cobra.Command) string {
	return strings.ReplaceAll(command.CommandPath(), " ", "-")
}

// manualPage has no date, so that repeated builds are equal.
func manualPage(command *cobra.Command, version string) []byte {
	var page strings.Builder
	section := func(title string) { fmt.Fprintf(&page, ".SH %s\n", title) }
	fmt.Fprintf(&page, ".TH %s 1 \"\" %s %s\n", quote(strings.ToUpper(pageName(command))), quote(command.Root().Name()+" "+version), quote(command.Root().Name()+" manual"))
	page.WriteString(".nh\n.ad l\n")
	section("NAME")
	page.WriteString(roff(pageName(command)) + ` \- ` + roff(command.Short) + "\n")
	section("SYNOPSIS")
	if command.Runnable() && !command.HasAvailableSubCommands() {
		page.WriteString(literal(command.UseLine()))
	} else {
		page.WriteString(literal(command.CommandPath() + " COMMAND"))
	}
	section("DESCRIPTION")
	description := command.Long
	if description == "" {
		description = command.Short + "."
	}
	page.WriteString(paragraphs(description))
	if command.HasAvailableSubCommands() {
		section("COMMANDS")
		for _, child := range command.Commands() {
			if child.IsAvailableCommand() {
				fmt.Fprintf(&page, ".TP\n\\fB%s\\fR(1)\n%s\n", roff(pageName(child)), roff(child.Short))
			}
		}
	}
	if options := options(command); options != "" {
		section("OPTIONS")
		page.WriteString(options)
	}
	if command.Example != "" {
		section("EXAMPLES")
		page.WriteString(literal(strings.ReplaceAll("\n"+command.Example, "\n  ", "\n")))
	}
	if command.HasParent() {
		section("SEE ALSO")
		fmt.Fprintf(&page, "\\fB%s\\fR(1)\n", roff(pageName(command.Parent())))
	}
	return []byte(page.String())
}

func options(command *cobra.Command) string {
	var list strings.Builder
	command.InheritedFlags() // adds inherited flags to Flags
	command.Flags().VisitAll(func(flag *pflag.Flag) {
		if flag.Hidden || flag.Deprecated != "" {
			return
		}
		value, usage := pflag.UnquoteUsage(flag)
		list.WriteString(".TP\n")
		if flag.Shorthand != "" {
			fmt.Fprintf(&list, `\fB\-%s\fR, `, roff(flag.Shorthand))
		}
		fmt.Fprintf(&list, `\fB\-\-%s\fR`, roff(flag.Name))
		switch {
		case value != "" && flag.NoOptDefVal != "": // the value is optional
			fmt.Fprintf(&list, `[=\fI%s\fR]`, roff(value))
		case value != "":
			fmt.Fprintf(&list, ` \fI%s\fR`, roff(value))
		}
		if !slices.Contains([]string{"", "false", "0", "0s", "[]"}, flag.DefValue) {
			usage += " (default " + flag.DefValue + ")"
		}
		list.WriteString("\n" + roff(usage) + "\n")
	})
	return list.String()
}

// paragraphs formats a description. Indented lines, such as lists and commands, keep their line breaks.
func paragraphs(text string) string {
	var page strings.Builder
	for i, paragraph := range strings.Split(strings.TrimSpace(text), "\n\n") {
		if i > 0 {
			page.WriteString(".PP\n")
		}
		if strings.Contains("\n"+paragraph, "\n ") {
			page.WriteString(literal(paragraph))
		} else {
			page.WriteString(roff(paragraph) + "\n")
		}
	}
	return page.String()
}

// literal formats lines that keep their breaks and spaces.
func literal(text string) string {
	return ".nf\n" + roff(strings.Trim(text, "\n")) + "\n.fi\n"
}

// roff escapes text. A plain - is a hyphen, which does not work in copied commands, and lines that start with a
// dot or an apostrophe are requests.
func roff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`).Replace(text)
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, ".") {
			lines[i] = `\&` + line
		}
	}
	return strings.Join(lines, "\n")
}

// quote formats an argument of a request.
func quote(text string) string { return `"` + strings.ReplaceAll(roff(text), `"`, `""`) + `"` }
