// SPDX-License-Identifier: Apache-2.0

package manual

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/slipway-project/slipway/internal/cli"
)

var (
	codeSpan = regexp.MustCompile("`[^`]+`")
	// shellToken matches a comment, an operator or a word.
	shellToken  = regexp.MustCompile(`#.*|\d?[<>]+|[|&;()]|(?:'[^']*'|"[^"]*"|[^\s|&;()<>])+`)
	prefixWord  = regexp.MustCompile(`^(\w+=.*|sudo|time|if|!|then|do)$`)
	placeholder = regexp.MustCompile(`\b[A-Z]+\b|\$|\.\.\.|…`)
)

// invocations returns the arguments of each call of slipway in a line of the shell.
func invocations(line string) (calls [][]string) {
	var words []string
	for _, token := range append(shellToken.FindAllString(line, -1), ";") {
		switch {
		case token[0] == '#' || strings.ContainsAny(token[len(token)-1:], "|&;()<>"):
			if len(words) > 1 && (words[0] == "slipway" || words[0] == "bin/slipway") {
				calls = append(calls, words[1:])
			}
			words = nil
		case len(words) > 0 || !prefixWord.MatchString(token):
			words = append(words, strings.NewReplacer(`"`, "", "'", "").Replace(token))
		}
	}
	return calls
}

// checkCall parses a command line. One in a sentence is not whole: it may lack arguments, and the value of its last flag.
func checkCall(arguments []string, whole bool) error {
	root := cli.Commands(cli.Wiring{Version: "test"})
	root.InitDefaultHelpCmd()
	root.InitDefaultVersionFlag()
	command, rest, err := root.Find(cli.Respell(root, arguments))
	if err != nil {
		return err
	}
	command.InitDefaultHelpFlag()
	flags := command.Flags()
	err = flags.ParseAll(rest, func(flag *pflag.Flag, value string) error {
		if flag.Value.Type() == "file" { // Set would read it
			return nil
		}
		if err := flags.Set(flag.Name, value); err != nil && !placeholder.MatchString(value) {
			return err
		}
		return nil
	})
	if missing := (*pflag.ValueRequiredError)(nil); err != nil && (whole || !errors.As(err, &missing)) {
		return err
	}
	mayBeSubcommand := command.HasSubCommands() && flags.NArg() > 0 && !placeholder.MatchString(flags.Arg(0))
	if mayBeSubcommand || whole && !flags.Changed("help") && !slices.Contains(rest, "...") {
		return command.ValidateArgs(flags.Args())
	}
	return nil
}

func checkCommandLines(name, page string) error {
	var errs []error
	check := func(line int, text string, whole bool) {
		for _, arguments := range invocations(text) {
			if err := checkCall(arguments, whole); err != nil {
				errs = append(errs, fmt.Errorf("%s:%d: %s: %w", name, line, text, err))
			}
		}
	}
	blocks, prose := Parse(page)
	for _, block := range blocks {
		if slices.Contains([]string{"console", "sh", "bash"}, block.Language) {
			for _, command := range block.Commands() {
				check(command.Line, command.Text, true)
			}
		}
	}
	for _, at := range codeSpan.FindAllStringIndex(prose, -1) {
		check(1+strings.Count(prose[:at[0]], "\n"), strings.ReplaceAll(prose[at[0]+1:at[1]-1], `\|`, "|"), false)
	}
	return errors.Join(errs...)
}

func TestCommandLines(t *testing.T) {
	for name, page := range pages(t) {
		if err := checkCommandLines(name, page); err != nil {
			t.Error(err)
		}
	}
}

func TestMistakesInCommandLines(t *testing.T) {
	for page, want := range map[string]string{
		"`slipway create cluster --worker-machine-count N --class`": "",
		"text\n`slipway create clutter`":                            "a.md:2",
		"`slipway sail`":                                            "sail",
		"`slipway up --detached`":                                   "--detached",
		"```sh\nslipway create cluster a > b # slipway sail\n```":   "",
		"```sh\nslipway create cluster a --class\n```":              "needs an argument",
		"```sh\nslipway backup schedule --keep many\n```":           "many",
		"```sh\ntrue && A=b sudo slipway down now\n```":             "now",
		"```sh\nkey=$(slipway backup key --new a)\n```":             "--new",
		"```console\n$ slipway up \\\n  --fast\n```":                "--fast",
		"```console\n$ slipway version\nslipway v1\n```":            "",
	} {
		expectError(t, page, checkCommandLines("a.md", page), want)
	}
}
