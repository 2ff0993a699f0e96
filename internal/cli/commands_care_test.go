// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// careOfCommands has the way in which each command keeps a user from an unexpected loss.
var careOfCommands = map[string][]string{
	"changes nothing": {
		"access list", "addons list", "audit", "completion", "describe chart", "describe class", "describe cluster", "get charts", "get classes",
		"get clusters", "get hosts", "get machines", "get manifest", "get snapshots", "host list", "image list", "logs", "plan", "plan cluster",
		"provider list", "rollout status", "snapshot list", "snapshot verify", "status", "support-bundle", "tunnel", "version", "volume backups",
		"volume list", "why",
	},
	"only adds, or is undone by another command": {
		"access autoscaler", "access credential", "access grant", "backup", "backup key", "check cluster", "controllers", "create", "create cluster",
		"down", "get kubeconfig", "host add", "host allow-files", "host check", "image add-package", "image binaries", "image build", "image load", "move",
		"provider upgrade", "rollout pause", "simulate fleet", "snapshot create", "up", "volume backup", "volume cancel", "volume drill", "volume move",
	},
	// volume prune removes the backups that the policy would remove after the next one, and restore --replace keeps a copy.
	"takes only the things that its arguments name": {"access revoke", "host remove", "image forget", "restore", "volume prune"},
	"prints the work or the losses before it writes": {
		"addons disable", "addons enable", "adopt", "backup schedule", "class adopt", "delete cluster", "host maintain", "host release",
		"maintenance override", "provider remove", "registries set", "registries unset", "repair machine", "rollout reboot", "rollout restart",
		"rollout resume", "rotate authorities", "scale", "scale cluster", "settings convert", "upgrade cluster",
	},
	"asks": {
		"apply", "pivot", "provider install", "recover cluster", "repair keys", "reset", "snapshot extract", "snapshot restore", "ui", "volume discard",
		"volume restore",
	},
}

func TestEachCommandDeclaresItsCare(t *testing.T) {
	var declared []string
	for _, paths := range careOfCommands {
		declared = append(declared, paths...)
	}
	forEachCommand(Commands(Wiring{}), func(command *cobra.Command) {
		path := strings.Join(pathOf(command), " ")
		isGroup := command.HasSubCommands() && !command.HasAvailableLocalFlags()
		if at := slices.Index(declared, path); at >= 0 {
			declared = slices.Delete(declared, at, at+1)
		} else if !isGroup && !command.Hidden && command.HasParent() {
			t.Errorf("add %q to careOfCommands. If it can take something that its arguments do not name, it first prints that to standard error", path)
		}
	})
	if len(declared) > 0 {
		t.Errorf("these commands do not exist, or are listed twice: %q", declared)
	}
}
