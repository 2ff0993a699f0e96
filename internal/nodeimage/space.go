// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/system/platform"
)

const gibibyte = 1 << 30

// spaceNeed is the disk space that a build needs in a directory.
type spaceNeed struct {
	path    string
	bytes   uint64
	purpose string
}

// freeSpace is the free space of a file system.
type freeSpace struct {
	filesystem uint64
	bytes      uint64
}

// checkSpace returns an error if a file system has less free space than all needs on it together.
func checkSpace(needs []spaceNeed, measure func(path string) (freeSpace, error)) error {
	type total struct {
		spaceNeed
		free uint64
	}
	var totals []*total
	byFilesystem := map[uint64]*total{}
	for _, n := range needs {
		left, err := measure(n.path)
		if err != nil {
			return fmt.Errorf("measure free disk space: %w", err)
		}
		if known := byFilesystem[left.filesystem]; known != nil {
			known.bytes += n.bytes
			known.purpose += ", " + n.purpose
			continue
		}
		entry := &total{spaceNeed: n, free: left.bytes}
		byFilesystem[left.filesystem] = entry
		totals = append(totals, entry)
	}
	var problems []string
	for _, t := range totals {
		if t.free < t.bytes {
			problems = append(problems, fmt.Sprintf("the file system of %s has %s free, but the build needs about %s there (%s)", t.path, gibibytes(t.free), gibibytes(t.bytes), t.purpose))
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("not enough disk space: %s; free some space, or set SLIPWAY_CACHE and GOCACHE to directories on a larger disk", strings.Join(problems, "; "))
}

func gibibytes(bytes uint64) string {
	return fmt.Sprintf("%.1f GiB", float64(bytes)/gibibyte)
}

// measureFree returns the free space of the file system of path. path need not exist yet.
func measureFree(path string) (freeSpace, error) {
	for {
		free, _, err := platform.DiskSpace(path)
		if errors.Is(err, syscall.ENOENT) && path != filepath.Dir(path) {
			path = filepath.Dir(path)
			continue
		}
		if err != nil {
			return freeSpace{}, fmt.Errorf("stat file system of %s: %w", path, err)
		}
		info, err := os.Stat(path)
		if err != nil {
			return freeSpace{}, err
		}
		return freeSpace{filesystem: platform.InodeOf(info).Device, bytes: free}, nil
	}
}
