// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// copyFile copies a file and its mode. It follows symbolic links and creates missing directories.
func copyFile(from, to string) error {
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

// linkFile creates a hard link, or a copy if the file system does not support the link.
func linkFile(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	err := os.Link(from, to)
	if err == nil || errors.Is(err, fs.ErrExist) {
		return err
	}
	return copyFile(from, to)
}

// copyLinked creates a hard link to a file, or a copy of a symbolic link.
func copyLinked(from, to string) error {
	target, err := os.Readlink(from)
	if err != nil {
		return linkFile(from, to)
	}
	return os.Symlink(target, to)
}

// symlinkAll creates symbolic links in tree. links maps paths to targets.
func symlinkAll(tree string, links map[string]string) error {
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

// replaceFile writes a file atomically.
func replaceFile(path string, data []byte) error {
	temporary := filepath.Join(filepath.Dir(path), unfinishedPrefix+filepath.Base(path))
	if err := os.WriteFile(temporary, data, 0o644); err != nil {
		return fmt.Errorf("write file: %w", err)
	}
	if err := os.Rename(temporary, path); err != nil {
		return fmt.Errorf("write file: %w", err)
	}
	return nil
}

// makeUnfinished creates a directory beside path for content that is still being built. The name is
// unique, so that child processes of a killed build cannot write into the directory of a later one.
func makeUnfinished(path string) (string, error) {
	parent := filepath.Dir(path)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return "", fmt.Errorf("create directory: %w", err)
	}
	dir, err := os.MkdirTemp(parent, unfinishedPrefix+filepath.Base(path)+"-*")
	if err != nil {
		return "", fmt.Errorf("create directory: %w", err)
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		return "", fmt.Errorf("create directory: %w", err)
	}
	return dir, nil
}

// replaceDir moves the finished directory from to the path to. Running programs of the old directory
// continue to run. If the build is killed between the two renames, to is missing and the next build
// creates it again.
func replaceDir(from, to string) error {
	old := filepath.Join(filepath.Dir(to), unfinishedPrefix+"old-"+filepath.Base(to))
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
