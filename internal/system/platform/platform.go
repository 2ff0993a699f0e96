// SPDX-License-Identifier: Apache-2.0

// Package platform has the system calls that differ between Linux, macOS and Windows, so that other packages need no build tags.
// On macOS and Windows the program is only a client, and calls that no client makes return errors.ErrUnsupported.
package platform

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"syscall"
)

// System is the operating system, as in GOOS. Tests change it to get the decisions and messages of another system.
var System = runtime.GOOS

// IsLinux reports whether this machine can run a management cluster and build images.
func IsLinux() bool { return System == "linux" }

// RequireLinux returns an error with the advice on other systems.
func RequireLinux(task, advice string) error {
	if IsLinux() {
		return nil
	}
	name := cmp.Or(map[string]string{"darwin": "macOS", "windows": "Windows"}[System], System)
	return fmt.Errorf("%s needs Linux, and this is the client for %s; %s", task, name, advice)
}

// Inode has the attributes of a file that fs.FileInfo lacks.
type Inode struct {
	Device, Number, Links uint64
	User, Group           int
}

// Rights for Access, as in access(2).
const (
	Executable = 1 << iota
	Writable
	Readable
)

// RenameNew renames a closed file, or returns fs.ErrExist. It takes two steps where the system has no atomic operation.
func RenameNew(from, to string) error {
	err := renameExclusive(from, to)
	if !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	if _, err := os.Lstat(to); err == nil {
		return fs.ErrExist
	}
	return os.Rename(from, to)
}

// LargeTempDir returns the folder for large temporary files. On Linux, /tmp is often in memory.
func LargeTempDir() string {
	if IsLinux() {
		return cmp.Or(os.Getenv("TMPDIR"), "/var/tmp")
	}
	return cmp.Or(os.Getenv("TMPDIR"), os.TempDir())
}
