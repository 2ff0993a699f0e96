// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/system/files"
)

const (
	// backupSettingsFile has the settings of the user, backupResultFile the result of the last backup.
	backupSettingsFile = "backups.json"
	backupResultFile   = "backup-result.json"
)

// BackupSettings configures the backups of a data directory.
type BackupSettings struct {
	// Recipients are the default public keys to encrypt for.
	Recipients []string `json:"recipients,omitempty"`
	// Schedule is nil if there are no scheduled backups.
	Schedule *Schedule `json:"schedule,omitempty"`
}

type Schedule struct {
	Folder string   `json:"folder"`
	Every  Duration `json:"every"`
	Keep   int      `json:"keep"`
	// Series is part of the file names, and identifies the backups of this schedule.
	Series string `json:"series"`
}

// Duration is encoded as text, such as 24h0m0s.
type Duration time.Duration

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	*d = Duration(parsed)
	return err
}

// Limits of a schedule.
const (
	MinBackupInterval = time.Minute
	MaxBackupInterval = 365 * 24 * time.Hour
	MaxKeptBackups    = 10_000
)

// BackupResult is the result of the last scheduled backups.
type BackupResult struct {
	// Last is the path of the newest verified backup.
	Last     string    `json:"last,omitempty"`
	LastAt   time.Time `json:"lastAt,omitzero"`
	LastSize int64     `json:"lastSize,omitempty"`
	Kept     int       `json:"kept,omitempty"`
	// Warning reports a problem that did not prevent the backup.
	Warning string `json:"warning,omitempty"`
	// Problem is the error of the last attempt; empty if it succeeded.
	Problem   string    `json:"problem,omitempty"`
	ProblemAt time.Time `json:"problemAt,omitzero"`
}

// BackupState has the settings and the result of the backups of a data directory.
type BackupState struct {
	BackupSettings
	Result BackupResult `json:"result"`
}

// ReadBackupState reads the state of a data directory; the default is DefaultHome.
func ReadBackupState(home string) (BackupState, error) {
	dir, err := openDataDir(home)
	if err != nil {
		return BackupState{}, err
	}
	return dir.readBackupState()
}

func (d dataDir) readBackupState() (BackupState, error) {
	var state BackupState
	if err := readJSON(d.path(backupSettingsFile), &state.BackupSettings); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return state, fmt.Errorf("%w: delete the file, then set the schedule again with: %s", err, d.command("backup schedule FOLDER"))
	}
	// A missing or outdated result only means that the next backup is early.
	_ = readJSON(d.path(backupResultFile), &state.Result)
	if state.Schedule == nil || !strings.Contains(filepath.Base(state.Result.Last), state.Schedule.Series) {
		state.Result.Last, state.Result.LastAt, state.Result.LastSize, state.Result.Kept = "", time.Time{}, 0, 0
	}
	return state, nil
}

// WriteBackupSettings replaces the settings and deletes the last result.
func WriteBackupSettings(home string, backups BackupSettings) error {
	dir, err := openDataDir(home)
	if err != nil {
		return err
	}
	if err := dir.checkNoForeignFiles(); err != nil {
		return err
	}
	if !dir.hasData() {
		return fmt.Errorf("%s contains no management cluster: choose another directory with --home, or create one with: %s", string(dir), dir.command("up"))
	}
	if backups.Schedule != nil {
		if err := dir.checkOutside(backups.Schedule.Folder); err != nil {
			return err
		}
	}
	if err := os.Remove(dir.path(backupResultFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return explainWriteError(err)
	}
	return explainWriteError(files.ReplaceJSON(dir.path(backupSettingsFile), backups))
}

// checkOutside rejects a folder in the data directory.
func (d dataDir) checkOutside(folder string) error {
	if resolved, err := filepath.EvalSymlinks(folder); err == nil {
		folder = resolved
	}
	if inside, err := filepath.Rel(string(d), folder); err == nil && filepath.IsLocal(inside) {
		return fmt.Errorf("%q is in the data directory, so the backups would be lost together with the data: choose a folder elsewhere, preferably on another disk", folder)
	}
	return nil
}

// startNewSeries keeps a restored directory from deleting the backups of the original, which another
// restore of the same backup may continue.
func (d dataDir) startNewSeries() error {
	state, err := d.readBackupState()
	if err != nil || state.Schedule == nil {
		return err
	}
	state.Schedule.Series = backup.NewSeriesID()
	return explainWriteError(files.ReplaceJSON(d.path(backupSettingsFile), state.BackupSettings))
}
