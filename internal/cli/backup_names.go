// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	showBackups  = "backups are the files in your folder, and this shows the folder of the schedule with its last backup: slipway backup schedule"
	verifyBackup = "to verify a backup: slipway restore --check FILE --key KEY-FILE"
	deleteBackup = "delete backups like other files; a schedule deletes old ones: slipway backup schedule FOLDER --keep 7"
	createBackup = "to back up now: slipway backup slipway.age"
	stopBackups  = "to stop the schedule: slipway backup schedule --off"
)

// backupVerbs are subcommands of similar programs, with the way to do the same here.
var backupVerbs = map[string]string{
	"list": showBackups, "ls": showBackups, "show": showBackups, "get": showBackups, "status": showBackups, "describe": showBackups, "info": showBackups,
	"verify": verifyBackup, "check": verifyBackup,
	"delete": deleteBackup, "remove": deleteBackup, "rm": deleteBackup, "prune": deleteBackup,
	"create": createBackup, "run": createBackup, "start": createBackup,
	"stop": stopBackups, "off": stopBackups, "disable": stopBackups,
	"restore": "to restore a backup: slipway restore FILE --key KEY-FILE",
	"help":    "for help: slipway backup --help",
}

// checkNoSubcommand returns a hint if the name of a new file is probably meant as a subcommand. Folders, and names with a
// dot or a slash, never are.
func checkNoSubcommand(command *cobra.Command, name string) error {
	if info, err := os.Stat(name); strings.ContainsAny(name, "./") || (err == nil && info.IsDir()) {
		return nil
	}
	word := strings.ToLower(name)
	hint := backupVerbs[word]
	for _, subcommand := range subcommandNames(command) {
		if isMistyped(word, subcommand) {
			hint = "did you mean: " + command.CommandPath() + " " + subcommand + "?"
		}
	}
	if hint == "" {
		return nil
	}
	return withHint(operations.UsageErrorf("%s has no subcommand %q; %s", command.CommandPath(), name, hint),
		"To write a file with this name: %s %s", command.CommandPath(), shell.Quote("./"+name))
}

// isMistyped is stricter than similarNames, because names such as monkey and schedule-1 are good names of files.
func isMistyped(word, subcommand string) bool {
	letters := func(text string) []byte { return slices.Sorted(slices.Values([]byte(text))) }
	switch {
	case strings.ContainsFunc(word, func(r rune) bool { return r < 'a' || r > 'z' }):
		return false
	case len(word) >= 3 && strings.HasPrefix(subcommand, word):
		return true
	}
	return editDistance(word, subcommand) <= max(1, len(subcommand)/4) || slices.Equal(letters(word), letters(subcommand))
}
