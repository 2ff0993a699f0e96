// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"fmt"
	"path/filepath"
	"syscall"
)

// checkSpace returns an error if the file system of a file has no space for more bytes.
func checkSpace(name string, more int64) error {
	dir := filepath.Dir(name)
	var stat syscall.Statfs_t
	if err := syscall.Statfs(dir, &stat); err != nil {
		return fmt.Errorf("measure free disk space of %s: %w", dir, err)
	}
	free := int64(stat.Bavail) * stat.Bsize
	if more+spareSpace <= free {
		return nil
	}
	return fmt.Errorf("not enough disk space: %s has %d MiB free, but this file needs %d MiB; free some space, or set SLIPWAY_CACHE to a directory on a larger disk", dir, free>>20, (more+spareSpace)>>20)
}
