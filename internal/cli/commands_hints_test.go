// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

func TestGuessesGetWorkingAdvice(t *testing.T) {
	for _, guess := range guesses {
		checkCommandsParse(t, guess.advice)
		for word := range strings.FieldsSeq(guess.words) {
			if got := meaning(guess.command + " " + word); !strings.HasSuffix(got, guess.advice) {
				t.Errorf("slipway %s %s: got %s", guess.command, word, got)
			}
		}
	}
}

var (
	// proseAfterCommand continues a sentence about the program or a command.
	proseAfterCommand = regexp.MustCompile(` (and|or|needs|takes|cannot|does|writes|follows|data) .*`)
	commandInText     = regexp.MustCompile(`(?:^|: |run |with |use |\(|  )slipway ([a-z][^|>;,:()#&'"\n]*?)(?:[|>;,:()#&'"\n]|[.?] |[.?]?$)`)
	flagInText        = regexp.MustCompile(` --([a-z][a-z-]*)`)
)

// Messages of all packages suggest commands. Their arguments are known only at run time, but their paths and flags must exist.
func TestMessagesNameRealCommands(t *testing.T) {
	root, checked := Commands(Wiring{}), 0
	forEachString(t, "..", func(path, text string) {
		for _, match := range commandInText.FindAllStringSubmatch(text, -1) {
			match[1] = proseAfterCommand.ReplaceAllString(" "+match[1], "")
			checked++
			words, _, varies := strings.Cut(match[1], "%")
			command, rest, _ := root.Find(Respell(root, strings.Fields(strings.TrimSuffix(words, "."))))
			if word, _ := placeholder(command); command.HasSubCommands() && word == "" && len(rest) > 0 && rest[0][0] != '-' {
				t.Errorf("%s: slipway%s: no such command", path, match[1])
			}
			for _, flag := range flagInText.FindAllStringSubmatch(match[1], -1) {
				has := func(c *cobra.Command) bool { return c.Flags().Lookup(flag[1]) != nil }
				// The subcommand can be an argument of the message too.
				if flag[1] != "help" && !has(command) && !(varies && len(rest) == 0 && slices.ContainsFunc(command.Commands(), has)) {
					t.Errorf("%s: slipway%s: %s has no --%s", path, match[1], command.CommandPath(), flag[1])
				}
			}
		}
	})
	if checked < 100 {
		t.Errorf("found only %d commands", checked)
	}
}

// forEachString visits the string literals of the files that name a command, without tests.
func forEachString(t *testing.T, folder string, visit func(path, text string)) {
	t.Helper()
	if err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil || !strings.Contains(string(source), "slipway ") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
		for node := range ast.Preorder(file) {
			if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				text, _ := strconv.Unquote(literal.Value)
				visit(path, text)
			}
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
}

// TestMessagesNameRealCommands cannot know the subcommands of these.
func TestCommandsForClaimsParse(t *testing.T) {
	for verb, flags := range map[string]string{"move": "", "cancel": " --revert", "restore": " --from 5e0c7a31 --overwrite"} {
		arguments := strings.Fields(volumetasks.Command(verb, "team", "demo", "shop/data") + flags)
		command, rest, err := Commands(Wiring{}).Find(arguments[1:])
		if err != nil || command.Name() != verb || command.ParseFlags(rest) != nil {
			t.Errorf("%q is no command", arguments)
		}
	}
}
