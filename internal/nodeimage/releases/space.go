// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"fmt"
	"path/filepath"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// checkSpace returns an error if the file system of a file has no space for more bytes.
func checkSpace(name string, more int64) error {
	dir := filepath.Dir(name)
	free, _, err := platform.DiskSpace(dir)
	if err != nil {
		return fmt.Errorf("measure free disk space of %s: %w", dir, err)
	}
	if more+spareSpace <= int64(free) {
		return nil
	}
	return fmt.Errorf("not enough disk space: %s has %d MiB free, but this file needs %d MiB; free some space, or set SLIPWAY_CACHE to a directory on a larger disk", dir, free>>20, (more+spareSpace)>>20)
}
