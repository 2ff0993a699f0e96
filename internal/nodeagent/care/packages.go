// SPDX-License-Identifier: Apache-2.0

package care

import (
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// packageLocks are held with fcntl during a transaction.
var packageLocks = []string{"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock", "/var/lib/rpm/.rpm.lock", "/usr/lib/sysimage/rpm/.rpm.lock"}

// busy names the work that a reboot would interrupt; empty if there is none. Root's reboot ignores inhibitors before systemd 257.
func (c care) busy() string {
	for _, path := range packageLocks {
		file, err := os.Open(c.Tree.At(path))
		if err != nil {
			continue
		}
		lock := unix.Flock_t{Type: unix.F_RDLCK}
		err = unix.FcntlFlock(file.Fd(), unix.F_OFD_GETLK, &lock)
		_ = file.Close()
		if err == nil && lock.Type != unix.F_UNLCK {
			return "a package manager holds " + path
		}
	}
	const logind = "org.freedesktop.login1"
	if c.Has("/run/systemd/inhibit") &&
		strings.Contains(c.Aside().Run("busctl", "--timeout=5", "get-property", logind, "/org/freedesktop/login1", logind+".Manager", "BlockInhibited"), "shutdown") {
		return "a program blocks the shutdown; systemd-inhibit --list on the host names it"
	}
	return ""
}

// lockPackages keeps package managers from starting. The locks are shared, so busy does not see them.
func (c care) lockPackages() (unlock func()) {
	var files []*os.File
	for _, path := range packageLocks {
		if file, err := os.Open(c.Tree.At(path)); err == nil {
			files = append(files, file)
			_ = unix.FcntlFlock(file.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_RDLCK}) // busy reports the holder
		}
	}
	return func() {
		for _, file := range files {
			_ = file.Close()
		}
	}
}
