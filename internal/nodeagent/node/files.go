// SPDX-License-Identifier: Apache-2.0

package node

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Has reports whether a path exists.
func (n *Node) Has(path string) bool { return n.Tree.Exists(path) }

// Get returns the text of a file without its last line break, or nothing if it is missing.
func (n *Node) Get(path string) string {
	content, err := os.ReadFile(n.Tree.At(path))
	if !errors.Is(err, fs.ErrNotExist) {
		n.Fail(err)
	}
	return strings.TrimSuffix(string(content), "\n")
}

// Store replaces a file atomically and durably.
func (n *Node) Store(path, text string) {
	n.Do(func() error { return n.Tree.Commit(path, strings.NewReader(text+"\n")) })
}

// Lines returns the entries of a list, which is a file with one in each line.
func (n *Node) Lines(list string) []string {
	return strings.FieldsFunc(n.Get(list), func(r rune) bool { return r == '\n' })
}

// Listed reports whether a list has an entry.
func (n *Node) Listed(list, entry string) bool { return slices.Contains(n.Lines(list), entry) }

// Add makes a list have an entry.
func (n *Node) Add(list, entry string) {
	if lines := n.Lines(list); !slices.Contains(lines, entry) {
		n.Store(list, strings.Join(append(lines, entry), "\n"))
	}
}

// Entries returns the paths in a folder, which may be missing.
func (n *Node) Entries(folder string) (paths []string) {
	entries, _ := os.ReadDir(n.Tree.At(folder))
	for _, entry := range entries {
		paths = append(paths, folder+"/"+entry.Name())
	}
	return paths
}

// Size returns 0 for a missing file.
func (n *Node) Size(path string) int64 {
	if info, err := os.Stat(n.Tree.At(path)); err == nil {
		return info.Size()
	}
	return 0
}

// Is reports whether a path leads to a file of a type; 0 is a regular file.
func (n *Node) Is(path string, kind fs.FileMode) bool {
	info, err := os.Stat(n.Tree.At(n.Tree.Resolve(path)))
	return err == nil && info.Mode().Type() == kind
}

// Sync makes a file, or the entries of a folder, durable. It flushes nothing else.
func (n *Node) Sync(path string) { n.Do(func() error { return n.Tree.Sync(path) }) }

// SyncFileSystem is for many new files. It flushes only the file system of the folder.
func (n *Node) SyncFileSystem(folder string) {
	n.Do(func() error {
		file, err := os.Open(n.Tree.At(folder))
		if err != nil {
			return err
		}
		return errors.Join(unix.Syncfs(int(file.Fd())), file.Close())
	})
}

// change runs an effect on a path, and makes its entry durable.
func (n *Node) change(path string, effect func(name string) error) {
	n.Do(func() error { n.Tree.Changing(); return effect(n.Tree.At(path)) })
	n.Sync(filepath.Dir(path))
}

// MakeFolder creates a folder with its parents.
func (n *Node) MakeFolder(path string, mode fs.FileMode) {
	if path != "/" && !n.Has(path) {
		n.MakeFolder(filepath.Dir(path), mode)
		n.change(path, func(name string) error { return os.MkdirAll(name, mode) })
	}
}

// Remove removes paths with their contents, in this order.
func (n *Node) Remove(paths ...string) {
	for _, path := range paths {
		if n.Has(path) {
			n.change(path, os.RemoveAll)
		}
	}
}

// Move renames a path. Between file systems it copies a file.
func (n *Node) Move(from, to string) {
	n.change(to, func(name string) error {
		err := os.Rename(n.Tree.At(from), name)
		if errors.Is(err, syscall.EXDEV) {
			n.Put(from, to)
			n.Remove(from)
			return nil
		}
		return err
	})
	n.Sync(filepath.Dir(from))
}

// Link gives a file a second name.
func (n *Node) Link(from, to string) {
	n.Remove(to)
	n.change(to, func(name string) error { return os.Link(n.Tree.At(from), name) })
}
