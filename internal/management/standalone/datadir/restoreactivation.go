// SPDX-License-Identifier: Apache-2.0

package datadir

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
	// StagingFolder has the new data until it is complete.
	StagingFolder = ".restoring"
	// UnfinishedRestoreFile exists while the new data replaces the old. It prevents a start.
	UnfinishedRestoreFile = "restore-unfinished.json"
	// PreviousDataPrefix is the prefix of folders with replaced data.
	PreviousDataPrefix = "replaced-"
)

type UnfinishedRestore struct {
	// PreviousData is the folder for the old data.
	PreviousData string `json:"aside"`
	// Moved is true after all old data was moved there. All other data is then new.
	Moved bool `json:"moved"`
}

func (d Dir) NewPreviousDataFolder(now time.Time) string {
	name := PreviousDataPrefix + now.UTC().Format("20060102T150405Z")
	for number := 2; Exists(d.Path(name)); number++ {
		name = fmt.Sprintf("%s%s-%d", PreviousDataPrefix, now.UTC().Format("20060102T150405Z"), number)
	}
	return name
}

// ActivateRestoredData moves the old data to a folder of its own, and the new data to its place.
func (d Dir) ActivateRestoredData(ctx context.Context, previousFolder string, claims []string) (previous string, err error) {
	progress := UnfinishedRestore{PreviousData: previousFolder}
	if err := WriteJSON(d.Path(UnfinishedRestoreFile), progress); err != nil {
		return "", err
	}
	if err := d.MovePreviousData(progress); err != nil {
		return "", err
	}
	entries, err := os.ReadDir(d.Path(StagingFolder))
	if err != nil {
		return "", fmt.Errorf("activate the restored data: %w", err)
	}
	for _, entry := range entries {
		if err := os.Rename(d.Path(StagingFolder, entry.Name()), d.Path(entry.Name())); err != nil {
			return "", ExplainWriteError(fmt.Errorf("activate the restored data: %w", err))
		}
	}
	// Replace other restores of the same backup, and other copies of the old data.
	if old, claimed, err := Dir(d.Path(progress.PreviousData)).ReadOwner(); err == nil && claimed {
		claims = append(claims, old.Claims...)
	}
	if err := d.Claim(ctx, false, claims...); err != nil {
		return "", err
	}
	if err := errors.Join(os.Remove(d.Path(StagingFolder)), files.SyncDir(string(d)), os.Remove(d.Path(UnfinishedRestoreFile)),
		files.SyncDir(string(d))); err != nil {
		return "", fmt.Errorf("activate the restored data: %w", err)
	}
	if !Exists(d.Path(progress.PreviousData)) {
		return "", nil
	}
	return d.Path(progress.PreviousData), nil
}

// MovePreviousData moves the old data and records that.
func (d Dir) MovePreviousData(progress UnfinishedRestore) error {
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return fmt.Errorf("move the old data: %w", err)
	}
	for _, entry := range entries {
		name := entry.Name()
		if !d.isReplaced(name) {
			continue
		}
		if err := os.MkdirAll(d.Path(progress.PreviousData), 0o700); err != nil {
			return ExplainWriteError(fmt.Errorf("move the old data: %w", err))
		}
		if err := os.Rename(d.Path(name), d.Path(progress.PreviousData, name)); err != nil {
			return ExplainWriteError(fmt.Errorf("move the old data: %w", err))
		}
	}
	if err := files.SyncDir(string(d)); err != nil {
		return err
	}
	progress.Moved = true
	return WriteJSON(d.Path(UnfinishedRestoreFile), progress)
}

// isReplaced reports whether a restore replaces a file or folder. It keeps the lock, the logs and files
// of others, such as the backup itself.
func (d Dir) isReplaced(name string) bool {
	if target := temporaryFileTarget(name); target != "" {
		name = target
	}
	isOurs := name == "etcd" || name == filepath.Base(d.PKIPath()) || slices.Contains(ReplacedFiles, name)
	return name != UnfinishedRestoreFile && (isOurs || Exists(d.Path(StagingFolder, name)))
}

// ResumeRestore prepares a repetition after a crash of ActivateRestoredData: it finishes moving the old
// data, and deletes partly activated new data.
func (d Dir) ResumeRestore() (previous string, err error) {
	var progress UnfinishedRestore
	err = ReadJSON(d.Path(UnfinishedRestoreFile), &progress)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil || !strings.HasPrefix(progress.PreviousData, PreviousDataPrefix) || strings.Contains(progress.PreviousData, "/") {
		return "", fmt.Errorf("%s is not readable: move everything except the folders %s* out of %s, and repeat the restore",
			d.Path(UnfinishedRestoreFile), PreviousDataPrefix, string(d))
	}
	if !progress.Moved {
		return progress.PreviousData, d.MovePreviousData(progress)
	}
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return "", err
	}
	for _, entry := range entries {
		if d.isReplaced(entry.Name()) {
			if err := os.RemoveAll(d.Path(entry.Name())); err != nil {
				return "", fmt.Errorf("delete the files of an earlier restore: %w", err)
			}
		}
	}
	return progress.PreviousData, nil
}

// CheckNoUnfinishedRestore returns an error if a restore was interrupted while it replaced the data.
func (d Dir) CheckNoUnfinishedRestore() error {
	var progress UnfinishedRestore
	if err := ReadJSON(d.Path(UnfinishedRestoreFile), &progress); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	previous := ""
	if progress.PreviousData != "" && Exists(d.Path(progress.PreviousData)) {
		previous = fmt.Sprintf(" (the previous data is in %s)", d.Path(progress.PreviousData))
	}
	return fmt.Errorf("a restore to %s was interrupted%s: repeat it with: %s", string(d), previous, d.Command(repeatRestore))
}

const repeatRestore = "restore FILE --key KEY-FILE --replace"

// RestoreMessage describes a restore that runs or was interrupted, with the next step; empty if there is none.
func (d Dir) RestoreMessage() string {
	unfinished := d.CheckNoUnfinishedRestore()
	switch {
	case unfinished == nil && !Exists(d.Path(StagingFolder)):
		return ""
	case isLocked(d):
		return fmt.Sprintf("a restore to %s is in progress; when it has ended, start with: %s", string(d), d.Command("up"))
	case unfinished != nil:
		return unfinished.Error()
	case d.HasData():
		return fmt.Sprintf("a restore to %s was interrupted before it changed the data: repeat it with `%s`, or start with the present data: %s",
			string(d), d.Command(repeatRestore), d.Command("up"))
	}
	return fmt.Sprintf("a restore to %s was interrupted: repeat it with: %s", string(d), d.Command(repeatRestore))
}
