// SPDX-License-Identifier: Apache-2.0

// Package undo records the state of paths before they change, and restores it. It never deletes across a mount point.
package undo

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// nextSuffix marks a file that is being written. The bootstrap uses the same suffix.
const nextSuffix = ".slipway-next"

// Tree is a host's file system. The paths of its methods are absolute paths on that host.
type Tree struct {
	// Root is empty, except in tests and for the files that an update prepares.
	Root string
	// BeforeChange, if set, runs before each change. Tests interrupt the work there.
	BeforeChange func()
}

// At returns the name of a path for package os.
func (t Tree) At(path string) string { return t.Root + path }

// Changing announces a change to BeforeChange.
func (t Tree) Changing() {
	if t.BeforeChange != nil {
		t.BeforeChange()
	}
}

// Exists does not follow a link.
func (t Tree) Exists(path string) bool {
	_, err := os.Lstat(t.At(path))
	return err == nil
}

// Glob returns the paths that match a constant pattern.
func (t Tree) Glob(pattern string) []string {
	paths, _ := filepath.Glob(t.At(pattern))
	for i := range paths {
		paths[i] = strings.TrimPrefix(paths[i], t.Root)
	}
	return paths
}

// Text returns the content of a file, or nothing if it is not readable.
func (t Tree) Text(path string) string {
	content, _ := os.ReadFile(t.At(path))
	return string(content)
}

// Write replaces a file atomically. It is durable only after the file system is synchronized.
func (t Tree) Write(path, content string) error {
	return t.replace(path, func(next string) error { return os.WriteFile(next, []byte(content), 0o644) })
}

// Link replaces a path with a symbolic link.
func (t Tree) Link(path, target string) error {
	return t.replace(path, func(next string) error { return os.Symlink(target, next) })
}

// PlaceProgram replaces a path with a hard link to a program or, on another file system, with a copy.
func (t Tree) PlaceProgram(path, program string) error {
	err := t.replace(path, func(next string) error {
		if os.Link(t.At(program), next) == nil {
			return nil
		}
		content, err := os.Open(t.At(program))
		if err != nil {
			return err
		}
		defer content.Close()
		return errors.Join(fill(next, content), os.Chmod(next, 0o755))
	})
	return errors.Join(err, t.Remove(path+nextSuffix)) // a rename between two links to one file keeps both
}

// Commit replaces a file atomically and durably. Only its owner can read it.
func (t Tree) Commit(path string, content io.Reader) error {
	if err := t.replace(path, func(next string) error { return fill(next, content) }); err != nil {
		return err
	}
	return errors.Join(t.Sync(filepath.Dir(path)), t.Sync(filepath.Dir(filepath.Dir(path)))) // the folder may be new
}

func fill(name string, content io.Reader) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return errors.Join(err, file.Sync(), file.Close())
}

func (t Tree) replace(path string, create func(next string) error) error {
	t.Changing()
	next := t.At(path + nextSuffix)
	if err := os.MkdirAll(filepath.Dir(next), 0o755); err != nil {
		return err
	}
	_ = os.Remove(next) // of an interrupted run
	err := create(next)
	if err == nil {
		t.Changing()
		err = os.Rename(next, t.At(path))
	}
	if err != nil {
		_ = os.Remove(next)
	}
	return err
}

// Sync makes the entries of a folder durable.
func (t Tree) Sync(folder string) error {
	file, err := os.Open(t.At(folder))
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

// Remove removes a file or an empty folder, if it exists.
func (t Tree) Remove(path string) error {
	if !t.Exists(path) {
		return nil
	}
	t.Changing()
	return os.Remove(t.At(path))
}

// RemoveAll removes a path with its contents, and fails at a mount point.
func (t Tree) RemoveAll(path string, mounts Mounts) error {
	info, err := os.Lstat(t.At(path))
	if missing(err) {
		return nil
	}
	if err != nil {
		return err
	}
	if mounts[path] > 0 {
		return fmt.Errorf("%s is still a mount point; unmount it", path)
	}
	if info.IsDir() {
		entries, err := os.ReadDir(t.At(path))
		if err != nil {
			return err
		}
		for _, entry := range entries {
			if err := t.RemoveAll(path+"/"+entry.Name(), mounts); err != nil {
				return err
			}
		}
	}
	return t.Remove(path)
}

func missing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// Resolve follows all links in a path, which need not exist. Mount points have such names.
func (t Tree) Resolve(path string) string {
	done, rest := "/", strings.Split(path, "/")
	for links := 0; len(rest) > 0; {
		next := filepath.Join(done, rest[0])
		rest = rest[1:]
		target, err := os.Readlink(t.At(next))
		if err != nil || links == 40 { // the kernel's limit
			done = next
			continue
		}
		links++
		if filepath.IsAbs(target) {
			done = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
	}
	return done
}

// Mounts has the number of mounts at each mount point.
type Mounts map[string]int

// Mounts returns the current mounts.
func (t Tree) Mounts() (Mounts, error) {
	table, err := os.ReadFile(t.At("/proc/self/mountinfo"))
	return parseMounts(string(table)), err
}

func parseMounts(table string) Mounts {
	mounts := Mounts{}
	for line := range strings.Lines(table) {
		fields := strings.Split(line, " ")
		if len(fields) < 6 {
			continue
		}
		// The kernel writes blanks and backslashes as a backslash with three octal digits.
		parts := strings.Split(fields[4], `\`)
		for i, part := range parts[1:] {
			if code, err := strconv.ParseUint(part[:min(3, len(part))], 8, 8); err == nil && len(part) >= 3 {
				parts[i+1] = string([]byte{byte(code)}) + part[3:]
			}
		}
		mounts[strings.Join(parts, "")]++
	}
	return mounts
}

// Within reports whether path is the folder or is below it.
func Within(path, folder string) bool { return path == folder || strings.HasPrefix(path, folder+"/") }
