// SPDX-License-Identifier: Apache-2.0

//go:build unix

package kubeconfigs

import (
	"io/fs"
	"os"
	"syscall"
)

func isShared(file fs.FileInfo) bool { return file.Mode().Perm()&0o044 != 0 }

// keepOwner is for a merge with sudo, after which the user could not read the file.
func keepOwner(path string, before fs.FileInfo) error {
	if owner, ok := before.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 {
		return os.Lchown(path, int(owner.Uid), int(owner.Gid))
	}
	return nil
}
