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
	"syscall"
	"time"
)

// removedEtcdFolder has etcd's data during its deletion. A repeated removal would take a partly deleted database for a damaged one.
const removedEtcdFolder = ".removing"

// Remove stops the management cluster and deletes its files, and the directory if it has no others. In between it calls stopped, while
// no other process can start the cluster; an error of that function keeps all files. It can be repeated after a crash at any point.
func Remove(ctx context.Context, home string, stopped func() error) error {
	if _, err := Down(ctx, home); err != nil {
		return err
	}
	contents, err := ReadContents(home)
	if err != nil || !contents.Exists() {
		return err
	}
	d := dataDir(contents.Home)
	lock, err := acquireLock(ctx, d, lockTimeout)
	if errors.Is(err, ErrLocked) {
		return fmt.Errorf("a start, backup, restore or reset is using %s, so nothing was removed: repeat the command afterwards", d)
	}
	if err != nil {
		return err
	}
	defer lock.release()
	if _, err := stopLeftovers(d, 10*time.Second); err != nil {
		return err
	}
	if err := stopped(); err != nil {
		return err
	}
	if err := d.removeFiles(contents.ID, os.RemoveAll); err != nil {
		return fmt.Errorf("remove the data: %w", err)
	}
	if home == "" {
		home, _ = DefaultHome() // ReadContents has found it
	}
	// This fails for a directory with other files, a mount point, and a link, whose target the next start needs.
	_ = syscall.Rmdir(filepath.Clean(home))
	return nil
}

// removeFiles deletes the settings after all other data, because they identify the directory and its containers.
func (d dataDir) removeFiles(id string, remove func(path string) error) error {
	if err := remove(d.path(removedEtcdFolder)); err != nil {
		return err
	}
	if err := os.Rename(d.path("etcd"), d.path(removedEtcdFolder)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	names, _, err := d.listFiles(id)
	if err != nil {
		return err
	}
	last := []string{ownerFile, "settings.json", "lock"}
	slices.SortStableFunc(names, func(a, b string) int { return slices.Index(last, a) - slices.Index(last, b) })
	for _, name := range names {
		// Earlier data that has lost its settings in an interrupted removal would count as foreign.
		if info, err := os.Lstat(d.path(name)); err == nil && info.IsDir() && previousDataName.MatchString(name) {
			if err := remove(d.path(name, "etcd")); err != nil {
				return err
			}
		}
		if err := remove(d.path(name)); err != nil {
			return err
		}
	}
	if names, _, err = d.listFiles(id); len(names) > 0 {
		return fmt.Errorf("another process, such as slipway up, has created %s in %s again: repeat the command", strings.Join(names, ", "), d)
	}
	return err
}
