// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/system/platform"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// checkAccess reports files that this user cannot read or write, for example after a start with sudo or
// a copy that kept the owner. Without this check, each program would fail with an error of its own.
func (d Dir) checkAccess() error {
	for _, name := range append([]string{".", filepath.Base(d.LockPath()), "pki", "etcd", "logs"}, ReplacedFiles...) {
		err := filepath.WalkDir(d.Path(name), func(path string, entry fs.DirEntry, err error) error {
			if errors.Is(err, fs.ErrNotExist) || (name == "logs" && strings.HasPrefix(filepath.Base(path), AuditLogName+".log")) {
				return nil // the management cluster also runs without an audit log
			}
			if err == nil {
				mode := uint32(platform.Readable | platform.Writable)
				switch {
				case entry.IsDir():
					mode |= platform.Executable
				case name == "pki" || slices.Contains(ReplacedFiles, name) && name != CrashRecordFile:
					mode = platform.Readable // a start replaces these files and never writes to them, and users may protect keys against changes
				}
				err = platform.Access(path, mode)
			}
			switch {
			case errors.Is(err, syscall.EROFS):
				return &DamageError{Problem: "the file system of " + string(d) + " is read-only",
					NextStep: "mount it for writing (the kernel remounts it read-only after disk errors: see dmesg), or set " + HomeVariable + " to a directory on another file system"}
			case errors.Is(err, fs.ErrPermission):
				quoted := shell.Quote(string(d))
				return &DamageError{Problem: path + " is not readable and writable for this user", NextStep: fmt.Sprintf("change the owner of the data directory with `sudo chown -R %d:%d %s && chmod -R u+rwX %s`, or set %s to another directory",
					os.Getuid(), os.Getgid(), quoted, quoted, HomeVariable)}
			case err != nil && !errors.Is(err, fs.ErrNotExist):
				return fmt.Errorf("check access to the data directory: %w", err)
			case name == "." && path == string(d):
				return fs.SkipAll // the loop lists the other files by name, because the directory may contain files of others
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
