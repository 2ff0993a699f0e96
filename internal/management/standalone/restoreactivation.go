// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/system/files"
)

// Files and folders in a data directory during a restore.
const (
	// stagingFolder has the new data until it is complete.
	stagingFolder = ".restoring"
	// unfinishedRestoreFile exists while the new data replaces the old. It prevents a start.
	unfinishedRestoreFile = "restore-unfinished.json"
	// previousDataPrefix is the prefix of folders with replaced data.
	previousDataPrefix = "replaced-"
)

type unfinishedRestore struct {
	// PreviousData is the folder for the old data.
	PreviousData string `json:"aside"`
	// Moved is true after all old data was moved there. All other data is then new.
	Moved bool `json:"moved"`
}

func (d dataDir) newPreviousDataFolder(now time.Time) string {
	name := previousDataPrefix + now.UTC().Format("20060102T150405Z")
	for number := 2; exists(d.path(name)); number++ {
		name = fmt.Sprintf("%s%s-%d", previousDataPrefix, now.UTC().Format("20060102T150405Z"), number)
	}
	return name
}

// activateRestoredData moves the old data to a folder of its own, and the new data to its place.
func (d dataDir) activateRestoredData(ctx context.Context, previousFolder string, claims []string) (previous string, err error) {
	progress := unfinishedRestore{PreviousData: previousFolder}
	if err := writeJSON(d.path(unfinishedRestoreFile), progress); err != nil {
		return "", err
	}
	if err := d.movePreviousData(progress); err != nil {
		return "", err
	}
	entries, err := os.ReadDir(d.path(stagingFolder))
	if err != nil {
		return "", fmt.Errorf("activate the restored data: %w", err)
	}
	for _, entry := range entries {
		if err := os.Rename(d.path(stagingFolder, entry.Name()), d.path(entry.Name())); err != nil {
			return "", explainWriteError(fmt.Errorf("activate the restored data: %w", err))
		}
	}
	// Replace other restores of the same backup, and other copies of the old data.
	if old, claimed, err := dataDir(d.path(progress.PreviousData)).readOwner(); err == nil && claimed {
		claims = append(claims, old.Claims...)
	}
	if err := d.claim(ctx, false, claims...); err != nil {
		return "", err
	}
	if err := errors.Join(os.Remove(d.path(stagingFolder)), files.SyncDir(string(d)), os.Remove(d.path(unfinishedRestoreFile)), files.SyncDir(string(d))); err != nil {
		return "", fmt.Errorf("activate the restored data: %w", err)
	}
	if !exists(d.path(progress.PreviousData)) {
		return "", nil
	}
	return d.path(progress.PreviousData), nil
}

// movePreviousData moves the old data and records that.
func (d dataDir) movePreviousData(progress unfinishedRestore) error {
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return fmt.Errorf("move the old data: %w", err)
	}
	for _, entry := range entries {
		name := entry.Name()
		if !d.isReplaced(name) {
			continue
		}
		if err := os.MkdirAll(d.path(progress.PreviousData), 0o700); err != nil {
			return explainWriteError(fmt.Errorf("move the old data: %w", err))
		}
		if err := os.Rename(d.path(name), d.path(progress.PreviousData, name)); err != nil {
			return explainWriteError(fmt.Errorf("move the old data: %w", err))
		}
	}
	if err := files.SyncDir(string(d)); err != nil {
		return err
	}
	progress.Moved = true
	return writeJSON(d.path(unfinishedRestoreFile), progress)
}

// isReplaced reports whether a restore replaces a file or folder. It keeps the lock, the logs and files
// of others, such as the backup itself.
func (d dataDir) isReplaced(name string) bool {
	if target := temporaryFileTarget(name); target != "" {
		name = target
	}
	isOurs := name == "etcd" || name == filepath.Base(d.pkiPath()) || slices.Contains(replacedFiles, name)
	return name != unfinishedRestoreFile && (isOurs || exists(d.path(stagingFolder, name)))
}

// resumeRestore prepares a repetition after a crash of activateRestoredData: it finishes moving the old
// data, and deletes partly activated new data.
func (d dataDir) resumeRestore() (previous string, err error) {
	var progress unfinishedRestore
	err = readJSON(d.path(unfinishedRestoreFile), &progress)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil || !strings.HasPrefix(progress.PreviousData, previousDataPrefix) || strings.Contains(progress.PreviousData, "/") {
		return "", fmt.Errorf("%s is not readable: move everything except the folders %s* out of %s, and repeat the restore", d.path(unfinishedRestoreFile), previousDataPrefix, string(d))
	}
	if !progress.Moved {
		return progress.PreviousData, d.movePreviousData(progress)
	}
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return "", err
	}
	for _, entry := range entries {
		if d.isReplaced(entry.Name()) {
			if err := os.RemoveAll(d.path(entry.Name())); err != nil {
				return "", fmt.Errorf("delete the files of an earlier restore: %w", err)
			}
		}
	}
	return progress.PreviousData, nil
}

// checkNoUnfinishedRestore returns an error if a restore was interrupted while it replaced the data.
func (d dataDir) checkNoUnfinishedRestore() error {
	var progress unfinishedRestore
	if err := readJSON(d.path(unfinishedRestoreFile), &progress); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	previous := ""
	if progress.PreviousData != "" && exists(d.path(progress.PreviousData)) {
		previous = fmt.Sprintf(" (the previous data is in %s)", d.path(progress.PreviousData))
	}
	return fmt.Errorf("a restore to %s was interrupted%s: repeat it with: %s", string(d), previous, d.command(repeatRestore))
}

const repeatRestore = "restore FILE --key KEY-FILE --replace"

// restoreMessage describes a restore that runs or was interrupted, with the next step; empty if there is none.
func (d dataDir) restoreMessage() string {
	unfinished := d.checkNoUnfinishedRestore()
	switch {
	case unfinished == nil && !exists(d.path(stagingFolder)):
		return ""
	case isLocked(d):
		return fmt.Sprintf("a restore to %s is in progress; when it has ended, start with: %s", string(d), d.command("up"))
	case unfinished != nil:
		return unfinished.Error()
	case d.hasData():
		return fmt.Sprintf("a restore to %s was interrupted before it changed the data: repeat it with `%s`, or start with the present data: %s", string(d), d.command(repeatRestore), d.command("up"))
	}
	return fmt.Sprintf("a restore to %s was interrupted: repeat it with: %s", string(d), d.command(repeatRestore))
}

// syncTree makes all files and folders below a path durable.
func syncTree(root string) error {
	return filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return files.SyncDir(path)
	})
}
