// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// partialSuffix is the suffix of unfinished downloads.
const partialSuffix = ".partial"

// partialPath returns the path of an unfinished download. It contains the expected checksum, because
// only parts of the same content can be joined.
func partialPath(path, expected string) string {
	const digits = len("sha256:") + 16
	return path + "." + expected[len("sha256:"):digits] + partialSuffix
}

// lockPartial opens the partial download of a file for this process alone. While another process
// downloads the same file, lockPartial reports that process' progress. The kernel releases the lock
// when its holder ends.
func lockPartial(ctx context.Context, path, expected string, progress *progress) (*os.File, error) {
	name := partialPath(path, expected)
	for {
		file, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR|syscall.O_CLOEXEC|platform.NoFollow, 0o644)
		if err != nil {
			return nil, fmt.Errorf("open partial download: %w", err)
		}
		locked, err := tryLock(file)
		if err == nil && locked && isAt(file, name) {
			return file, nil
		}
		if info, statErr := file.Stat(); statErr == nil && !locked {
			progress.set(info.Size(), 0)
		}
		_ = file.Close()
		if err != nil {
			return nil, fmt.Errorf("lock %s: %w", name, err)
		}
		if locked {
			continue // the former holder has renamed or removed this file
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for another process that downloads the file: %w", context.Cause(ctx))
		case <-time.After(200 * time.Millisecond):
		}
	}
}

func tryLock(file *os.File) (bool, error) {
	err := platform.TryLock(file)
	if errors.Is(err, syscall.EWOULDBLOCK) || errors.Is(err, syscall.EINTR) {
		return false, nil
	}
	return err == nil, err
}

// isAt reports whether an open file still has its name.
func isAt(file *os.File, name string) bool {
	open, err := file.Stat()
	if err != nil {
		return false
	}
	named, err := os.Lstat(name)
	return err == nil && os.SameFile(open, named)
}

// removeUnlocked removes a partial download that no process uses.
func removeUnlocked(name string) {
	file, err := os.OpenFile(name, os.O_RDWR|syscall.O_CLOEXEC|platform.NoFollow, 0)
	if err != nil {
		return
	}
	defer file.Close()
	if locked, err := tryLock(file); err == nil && locked && isAt(file, name) {
		_ = os.Remove(name)
	}
}
