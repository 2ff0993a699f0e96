// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"io/fs"
)

// A file on Windows inherits the permissions of its folder.

func isShared(fs.FileInfo) bool { return false }

func keepOwner(string, fs.FileInfo) error { return nil }
