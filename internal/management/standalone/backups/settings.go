// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/system/files"
)

// Settings configures the backups of a data directory.
type Settings struct {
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
	MinInterval = time.Minute
	MaxInterval = 365 * 24 * time.Hour
	MaxKept     = 10_000
)

// Result is the result of the last scheduled backups.
type Result struct {
	// Last is the path of the newest verified backup.
	Last     string    `json:"last,omitempty"`
	LastAt   time.Time `json:"lastAt,omitzero"`
	LastSize int64     `json:"lastSize,omitempty"`
	Kept     int       `json:"kept,omitempty"`
	// RegularAt is the time of the last regular backup, if Last is an early one for new keys.
	RegularAt time.Time `json:"regularAt,omitzero"`
	// KeysChecked is true if MissingKeys is known for Last.
	KeysChecked bool `json:"keysChecked,omitempty"`
	// MissingKeys are the clusters whose keys Last lacks.
	MissingKeys []MissingKeys `json:"missingKeys,omitempty"`
	// Warning reports a problem that did not prevent the backup.
	Warning string `json:"warning,omitempty"`
	// Problem is the error of the last attempt; empty if it succeeded.
	Problem   string    `json:"problem,omitempty"`
	ProblemAt time.Time `json:"problemAt,omitzero"`
}

// State has the settings and the result of the backups of a data directory.
type State struct {
	Settings
	Result Result `json:"result"`
}

// ReadState reads the state of a data directory; the default is DefaultHome.
func ReadState(home string) (State, error) {
	dir, err := datadir.Open(home)
	if err != nil {
		return State{}, err
	}
	return readBackupState(dir)
}

func readBackupState(d datadir.Dir) (State, error) {
	var state State
	if err := datadir.ReadJSON(d.Path(datadir.BackupSettingsFile), &state.Settings); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return state, fmt.Errorf("%w: delete the file, then set the schedule again with: %s", err, d.Command("backup schedule FOLDER"))
	}
	// A missing or outdated result only means that the next backup is early.
	_ = datadir.ReadJSON(d.Path(datadir.BackupResultFile), &state.Result)
	if state.Schedule == nil || !strings.Contains(filepath.Base(state.Result.Last), state.Schedule.Series) {
		state.Result.Last, state.Result.LastAt, state.Result.LastSize, state.Result.Kept = "", time.Time{}, 0, 0
		state.Result.RegularAt, state.Result.KeysChecked, state.Result.MissingKeys = time.Time{}, false, nil
	}
	return state, nil
}

// WriteSettings replaces the settings and deletes the last result.
func WriteSettings(home string, backups Settings) error {
	dir, err := datadir.Open(home)
	if err != nil {
		return err
	}
	if err := dir.CheckNoForeignFiles(); err != nil {
		return err
	}
	if !dir.HasData() {
		return fmt.Errorf("%s contains no management cluster: choose another directory with --home, or create one with: %s", string(dir), dir.Command("up"))
	}
	if backups.Schedule != nil {
		if err := checkOutside(dir, backups.Schedule.Folder); err != nil {
			return err
		}
	}
	if err := os.Remove(dir.Path(datadir.BackupResultFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return datadir.ExplainWriteError(err)
	}
	return datadir.ExplainWriteError(files.ReplaceJSON(dir.Path(datadir.BackupSettingsFile), backups))
}

// checkOutside rejects a folder in the data directory.
func checkOutside(d datadir.Dir, folder string) error {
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
func startNewSeries(d datadir.Dir) error {
	state, err := readBackupState(d)
	if err != nil || state.Schedule == nil {
		return err
	}
	state.Schedule.Series = backup.NewSeriesID()
	return datadir.ExplainWriteError(files.ReplaceJSON(d.Path(datadir.BackupSettingsFile), state.Settings))
}
