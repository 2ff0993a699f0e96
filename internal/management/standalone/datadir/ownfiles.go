// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
)

// IsPartlyCreated recognizes the first files of a start, and the last file of a removal.
func (d Dir) IsPartlyCreated() bool {
	if info, err := os.Lstat(d.LockPath()); err == nil && info.Mode().IsRegular() {
		return true
	}
	entries, err := os.ReadDir(d.Path("etcd"))
	return err == nil && len(entries) == 0
}

var (
	OwnFiles         = append([]string{"lock", "etcd", "pki", "logs", providersFolder, ImagesFolder, StagingFolder, removedEtcdFolder}, ReplacedFiles...)
	previousDataName = regexp.MustCompile(`^` + PreviousDataPrefix + `\d{8}T\d{6}Z(-\d+)?$`)
)

func (d Dir) ListFiles(id string) (own, other []string, err error) {
	entries, err := os.ReadDir(string(d))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("read data directory: %w", err)
	}
	for _, entry := range entries {
		switch name := entry.Name(); {
		case d.isOwnFile(name, id):
			own = append(own, name)
		case name != "lost+found": // created by the file system
			other = append(other, name)
		}
	}
	return own, other, nil
}

func (d Dir) isOwnFile(name, id string) bool {
	if !previousDataName.MatchString(name) {
		return slices.Contains(OwnFiles, name) || slices.Contains(ReplacedFiles, temporaryFileTarget(name))
	}
	// A restore may have replaced another management cluster, whose clusters still need this data.
	previous := Dir(d.Path(name))
	recorded, _ := previous.ReadSettings()
	if recorded.ManagementClusterID == "" { // old or damaged settings leave the owner unknown
		return !isLocked(previous) && !previous.HasData()
	}
	return !isLocked(previous) && recorded.ManagementClusterID == id
}

// removedEtcdFolder has etcd's data during its deletion. A repeated removal would take a partly deleted database for a damaged one.
const removedEtcdFolder = ".removing"

// RemoveFiles deletes the settings after all other data, because they identify the directory and its containers.
func (d Dir) RemoveFiles(id string, remove func(path string) error) error {
	if err := remove(d.Path(removedEtcdFolder)); err != nil {
		return err
	}
	if err := os.Rename(d.Path("etcd"), d.Path(removedEtcdFolder)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	names, _, err := d.ListFiles(id)
	if err != nil {
		return err
	}
	last := []string{OwnerFile, "settings.json", "lock"}
	slices.SortStableFunc(names, func(a, b string) int { return slices.Index(last, a) - slices.Index(last, b) })
	for _, name := range names {
		// Earlier data that has lost its settings in an interrupted removal would count as foreign.
		if info, err := os.Lstat(d.Path(name)); err == nil && info.IsDir() && previousDataName.MatchString(name) {
			if err := remove(d.Path(name, "etcd")); err != nil {
				return err
			}
		}
		if err := remove(d.Path(name)); err != nil {
			return err
		}
	}
	if names, _, err = d.ListFiles(id); len(names) > 0 {
		return fmt.Errorf("another process, such as slipway up, has created %s in %s again: repeat the command", strings.Join(names, ", "), d)
	}
	return err
}
