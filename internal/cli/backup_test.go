// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/management/standalone/backups"
)

func TestBackupLines(t *testing.T) {
	now := time.Date(2026, 12, 2, 2, 0, 0, 0, time.UTC)
	schedule := &backups.Schedule{Folder: "/mnt/backups", Every: backups.Duration(24 * time.Hour), Keep: 14, Series: "a"}
	made := backups.Result{Last: "/mnt/backups/slipway-a-20261201T020000Z.age", LastAt: now.Add(-24 * time.Hour), LastSize: 3 << 20, Kept: 14}
	failed := made
	failed.Problem, failed.ProblemAt = "write backup:\nno space left on device", now.Add(-5*time.Minute)
	for name, test := range map[string]struct {
		state backups.State
		want  []string
	}{
		"none": {backups.State{}, []string{"no schedule; set one with: slipway backup schedule FOLDER"}},
		"new": {backups.State{Settings: backups.Settings{Schedule: schedule}}, []string{
			"every 24h to /mnt/backups, the newest 14 are kept", "no backup yet",
		}},
		"made": {backups.State{Settings: backups.Settings{Schedule: schedule}, Result: made}, []string{
			"every 24h to /mnt/backups, the newest 14 are kept", "last backup 24h ago: slipway-a-20261201T020000Z.age (3.0 MiB), 14 kept",
		}},
		"failed": {backups.State{Settings: backups.Settings{Schedule: schedule}, Result: failed}, []string{
			"every 24h to /mnt/backups, the newest 14 are kept", "last backup 24h ago: slipway-a-20261201T020000Z.age (3.0 MiB), 14 kept",
			"problem: the backup 5m ago failed: write backup: no space left on device",
		}},
	} {
		if diff := cmp.Diff(test.want, backupLines(test.state, "", now)); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}

func TestFormatInterval(t *testing.T) {
	for d, want := range map[time.Duration]string{24 * time.Hour: "24h", 90 * time.Minute: "1h30m", 10 * time.Minute: "10m", 90 * time.Second: "1m30s", time.Minute: "1m"} {
		if got := formatInterval(backups.Duration(d)); got != want {
			t.Errorf("%s: got %s, want %s", d, got, want)
		}
	}
}
