// SPDX-License-Identifier: Apache-2.0

package filetree

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// Copy copies a file and its mode. It follows symbolic links and creates missing directories.
func Copy(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	target, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, info.Mode().Perm())
	if err != nil {
		return err
	}
	if _, err := io.Copy(target, source); err != nil {
		_ = target.Close()
		return fmt.Errorf("copy %s: %w", from, err)
	}
	return target.Close()
}

// Link creates a hard link, or a copy if the file system does not support the link.
func Link(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	err := os.Link(from, to)
	if err == nil || errors.Is(err, fs.ErrExist) {
		return err
	}
	return Copy(from, to)
}

// CopyLinked creates a hard link to a file, or a copy of a symbolic link.
func CopyLinked(from, to string) error {
	target, err := os.Readlink(from)
	if err != nil {
		return Link(from, to)
	}
	return os.Symlink(target, to)
}

// SymlinkAll creates symbolic links in tree. links maps paths to targets.
func SymlinkAll(tree string, links map[string]string) error {
	for name, target := range links {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(tree, name)), 0o755); err != nil {
			return err
		}
		if err := os.Symlink(target, filepath.Join(tree, name)); err != nil {
			return err
		}
	}
	return nil
}

// ReplaceFile writes a file atomically.
func ReplaceFile(path string, data []byte) error {
	temporary := filepath.Join(filepath.Dir(path), UnfinishedPrefix+filepath.Base(path))
	if err := os.WriteFile(temporary, data, 0o644); err != nil {
		return fmt.Errorf("write file: %w", err)
	}
	if err := os.Rename(temporary, path); err != nil {
		return fmt.Errorf("write file: %w", err)
	}
	return nil
}

// MakeUnfinished creates a directory beside path for content that is still being built. The name is
// unique, so that child processes of a killed build cannot write into the directory of a later one.
func MakeUnfinished(path string) (string, error) {
	parent := filepath.Dir(path)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return "", fmt.Errorf("create directory: %w", err)
	}
	dir, err := os.MkdirTemp(parent, UnfinishedPrefix+filepath.Base(path)+"-*")
	if err != nil {
		return "", fmt.Errorf("create directory: %w", err)
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		return "", fmt.Errorf("create directory: %w", err)
	}
	return dir, nil
}

// ReplaceDir moves the finished directory from to the path to. Running programs of the old directory
// continue to run. If the build is killed between the two renames, to is missing and the next build
// creates it again.
func ReplaceDir(from, to string) error {
	old := filepath.Join(filepath.Dir(to), UnfinishedPrefix+"old-"+filepath.Base(to))
	if err := os.RemoveAll(old); err != nil {
		return fmt.Errorf("replace %s: %w", to, err)
	}
	if err := os.Rename(to, old); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("replace %s: %w", to, err)
	}
	if err := os.Rename(from, to); err != nil {
		return fmt.Errorf("replace %s: %w", to, err)
	}
	if err := os.RemoveAll(old); err != nil {
		return fmt.Errorf("remove replaced %s: %w", old, err)
	}
	return nil
}

// Sum returns the SHA-256 of a file in hexadecimal.
func Sum(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	digest := sha256.New()
	if _, err := io.Copy(digest, file); err != nil {
		return "", err
	}
	return hex.EncodeToString(digest.Sum(nil)), nil
}

// WriteFile writes a file to an image's tree.
func WriteFile(tree, path string, content []byte, mode fs.FileMode) error {
	target := filepath.Join(tree, path)
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return err
	}
	return os.WriteFile(target, content, mode)
}

// UnfinishedPrefix is the prefix of directories that are still being built. The holder of the lock can
// remove all directories with it that it did not create, because the processes that created them have
// ended, unless Protect has locked them.
const UnfinishedPrefix = ".unfinished-"

// Protect keeps other builds from removing an unfinished directory.
func Protect(dir string) (end func(), err error) {
	file, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := platform.TryLock(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return func() { _ = file.Close() }, nil
}

func RemoveUnfinishedIn(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("clear unfinished builds: %w", err)
	}
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), UnfinishedPrefix) {
			if end, err := Protect(filepath.Join(dir, entry.Name())); errors.Is(err, syscall.EWOULDBLOCK) {
				continue
			} else if err == nil {
				end()
			}
			if err := os.RemoveAll(filepath.Join(dir, entry.Name())); err != nil {
				return fmt.Errorf("clear unfinished builds: %w", err)
			}
		}
	}
	return nil
}
