// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"os"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/management/backup"
)

// The newest backup may be damaged if its database was not checked.
func TestUncheckedBackupDeletesNone(t *testing.T) {
	series := backup.Series{Folder: t.TempDir(), ID: backup.NewSeriesID()}
	first := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	var newest string
	for day := range 4 {
		newest = series.Path(first.AddDate(0, 0, day))
		if err := os.WriteFile(newest, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	state := State{Settings: Settings{Schedule: &Schedule{Keep: 2}}}
	if err := state.prune(series, newest, false); err != nil || state.Result.Kept != 4 || state.Result.Warning == "" {
		t.Errorf("without a check: %+v, %v", state.Result, err)
	}
	if err := state.prune(series, newest, true); err != nil || state.Result.Kept != 2 {
		t.Errorf("checked: %+v, %v", state.Result, err)
	}
}
