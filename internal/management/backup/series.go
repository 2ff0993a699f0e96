// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// partialFileMarker is part of the names of incomplete files.
const partialFileMarker = ".part-"

// timeFormat sorts by time.
const timeFormat = "20060102T150405Z"

// Series is the set of backups that one schedule writes to a folder. Its ID is part of the file names,
// so that no other backups in the folder are deleted.
type Series struct {
	Folder string
	ID     string
}

// NewSeriesID returns a random ID, so that two management clusters that were restored from one backup
// do not delete each other's backups.
func NewSeriesID() string {
	random := make([]byte, 6)
	_, _ = rand.Read(random) // never fails
	return hex.EncodeToString(random)
}

// Name returns the file name of a backup.
func (s Series) Name(at time.Time) string {
	return fmt.Sprintf("slipway-%s-%s.age", s.ID, at.UTC().Format(timeFormat))
}

// Path returns the path of a backup.
func (s Series) Path(at time.Time) string { return filepath.Join(s.Folder, s.Name(at)) }

// earlySuffix marks a backup between two regular ones. List and Prune ignore such files.
const earlySuffix = "-early.age"

// EarlyPath returns the path of an early backup.
func (s Series) EarlyPath(at time.Time) string {
	return strings.TrimSuffix(s.Path(at), ".age") + earlySuffix
}

func (s Series) isEarly(name string) bool {
	stem, found := strings.CutSuffix(name, earlySuffix)
	return found && s.isBackup(stem+".age")
}

// PruneEarly deletes the early backups except the spared ones and the newest backup, which the caller has just verified.
func (s Series) PruneEarly(newest string, spared ...string) error {
	entries, err := os.ReadDir(s.Folder)
	if err != nil {
		return explainWriteError(fmt.Errorf("read the backup folder: %w", err))
	}
	for _, entry := range entries {
		if entry.Name() == newest || !s.isEarly(entry.Name()) || slices.Contains(spared, entry.Name()) {
			continue
		}
		if err := os.Remove(filepath.Join(s.Folder, entry.Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("delete early backup: %w", err)
		}
	}
	return nil
}

// List returns the file names of the backups, the oldest first.
func (s Series) List() ([]string, error) { return s.list(s.isBackup) }

// ListAll includes the early backups.
func (s Series) ListAll() ([]string, error) {
	return s.list(func(name string) bool { return s.isBackup(name) || s.isEarly(name) })
}

func (s Series) list(wanted func(name string) bool) ([]string, error) {
	entries, err := os.ReadDir(s.Folder)
	if err != nil {
		return nil, explainWriteError(fmt.Errorf("read the backup folder: %w", err))
	}
	var names []string
	for _, entry := range entries {
		if entry.Type().IsRegular() && wanted(entry.Name()) {
			names = append(names, entry.Name())
		}
	}
	slices.Sort(names)
	return names, nil
}

func (s Series) isBackup(name string) bool {
	rest, hasPrefix := strings.CutPrefix(name, "slipway-"+s.ID+"-")
	at, hasSuffix := strings.CutSuffix(rest, ".age")
	_, err := time.Parse(timeFormat, at)
	return s.ID != "" && hasPrefix && hasSuffix && err == nil
}

// Prune deletes the oldest backups until keep are left, and incomplete files. It never deletes the
// newest, which the caller has just verified. Spared ones stay in addition to keep.
func (s Series) Prune(newest string, keep int, spared ...string) (deleted []string, err error) {
	if err := s.removePartialFiles(); err != nil {
		return nil, err
	}
	names, err := s.List()
	if err != nil {
		return nil, err
	}
	if !slices.Contains(names, newest) {
		return nil, fmt.Errorf("the new backup %q is no longer in %q, so no older ones are deleted", newest, s.Folder)
	}
	for left := len(names); left > max(keep, 1); left-- {
		oldest := names[0]
		if oldest == newest { // the clock was set back after the others were written
			oldest = names[1]
		}
		names = slices.DeleteFunc(names, func(name string) bool { return name == oldest })
		if slices.Contains(spared, oldest) {
			continue
		}
		if err := os.Remove(filepath.Join(s.Folder, oldest)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return deleted, fmt.Errorf("delete old backup: %w", err)
		}
		deleted = append(deleted, oldest)
	}
	return deleted, nil
}

// removePartialFiles deletes incomplete files of killed processes.
func (s Series) removePartialFiles() error {
	entries, err := os.ReadDir(s.Folder)
	if err != nil {
		return explainWriteError(fmt.Errorf("read the backup folder: %w", err))
	}
	for _, entry := range entries {
		hidden, isHidden := strings.CutPrefix(entry.Name(), ".")
		target, _, isPartial := strings.Cut(hidden, partialFileMarker)
		if !isHidden || !isPartial || !s.isBackup(target) && !s.isEarly(target) {
			continue
		}
		if err := os.Remove(filepath.Join(s.Folder, entry.Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("delete incomplete backup: %w", err)
		}
	}
	return nil
}
