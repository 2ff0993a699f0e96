// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"github.com/slipway-project/slipway/internal/system/files"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// MinFreeBytes is the space that a start needs. etcd allocates its write-ahead log in segments of 64
// MiB, and two of them in advance.
const MinFreeBytes = 256 << 20

func (d Dir) FreeSpace() (uint64, error) {
	free, _, err := platform.DiskSpace(string(d))
	if err != nil {
		return 0, fmt.Errorf("check free space of %s: %w", string(d), err)
	}
	return free, nil
}

func (d Dir) CheckFreeSpace(minimum uint64) error {
	free, err := d.FreeSpace()
	if err != nil {
		return err
	}
	if free < minimum {
		return fmt.Errorf("only %d MiB are free on the file system of %s, but at least %d MiB are needed: free some space, or set %s to a directory with more space",
			free>>20, string(d), minimum>>20, HomeVariable)
	}
	return nil
}

// WriteFile replaces a whole file.
func WriteFile(path string, content []byte, mode fs.FileMode) error {
	return ExplainWriteError(files.Replace(path, content, mode))
}

func ReadJSON(path string, into any) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	if err := json.Unmarshal(content, into); err != nil {
		return fmt.Errorf("parse %s: %w", path, err)
	}
	return nil
}

func WriteJSON(path string, value any) error {
	content, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", path, err)
	}
	return WriteFile(path, append(content, '\n'), 0o600)
}

func Exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// ExplainWriteError adds the next step to errors that the user can fix.
func ExplainWriteError(err error) error {
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("%w: free some space, or set %s to a directory on another file system", err, HomeVariable)
	case errors.Is(err, syscall.EROFS), errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w: set %s to a writable directory", err, HomeVariable)
	}
	return err
}
