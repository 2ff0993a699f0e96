// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/system/platform"
)

const Gibibyte = 1 << 30

// SpaceNeed is the disk space that a build needs in a directory.
type SpaceNeed struct {
	Path    string
	Bytes   uint64
	Purpose string
}

// freeSpace is the free space of a file system.
type freeSpace struct {
	filesystem uint64
	bytes      uint64
}

// CheckSpace returns an error if a file system has less free space than all needs on it together.
func CheckSpace(needs []SpaceNeed, measure func(path string) (freeSpace, error)) error {
	type total struct {
		SpaceNeed
		free uint64
	}
	var totals []*total
	byFilesystem := map[uint64]*total{}
	for _, n := range needs {
		left, err := measure(n.Path)
		if err != nil {
			return fmt.Errorf("measure free disk space: %w", err)
		}
		if known := byFilesystem[left.filesystem]; known != nil {
			known.Bytes += n.Bytes
			known.Purpose += ", " + n.Purpose
			continue
		}
		entry := &total{SpaceNeed: n, free: left.bytes}
		byFilesystem[left.filesystem] = entry
		totals = append(totals, entry)
	}
	var problems []string
	for _, t := range totals {
		if t.free < t.Bytes {
			problems = append(problems, fmt.Sprintf("the file system of %s has %s free, but the build needs about %s there (%s)",
				t.Path, gibibytes(t.free), gibibytes(t.Bytes), t.Purpose))
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("not enough disk space: %s; free some space, or set SLIPWAY_CACHE and GOCACHE to directories on a larger disk", strings.Join(problems, "; "))
}

func gibibytes(bytes uint64) string {
	return fmt.Sprintf("%.1f GiB", float64(bytes)/Gibibyte)
}

// MeasureFree returns the free space of the file system of path. path need not exist yet.
func MeasureFree(path string) (freeSpace, error) {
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
