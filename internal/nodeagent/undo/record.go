// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// maxEntries limits the record of a folder. Kubernetes' folders are missing or almost empty on a suitable host.
const maxEntries = 20000

type kind string

const (
	absent kind = "absent"
	file   kind = "file"
	link   kind = "link"
	folder kind = "folder"
)

// Record has the old state of paths. The caller stores it durably before it changes them.
type Record struct {
	// Copies is the folder for the content of files.
	Copies string  `json:"copies"`
	Mounts Mounts  `json:"mounts"`
	Paths  []entry `json:"paths"`
	// Parents are the missing folders above absent paths. Other programs may use them too, so they are removed only if empty.
	Parents []string `json:"parents"`
}

type entry struct {
	Path     string      `json:"path"`
	Kind     kind        `json:"kind"`
	Mode     fs.FileMode `json:"mode,omitempty"`
	UID      int         `json:"uid,omitempty"`
	GID      int         `json:"gid,omitempty"`
	Modified time.Time   `json:"modified,omitzero"`
	Target   string      `json:"target,omitempty"`
	// Appended is the only change of a file, which the administrator may edit meanwhile.
	Appended []byte `json:"appended,omitempty"`
	// Prune means that everything in the folder is removed, except Entries.
	Prune   bool            `json:"prune,omitempty"`
	Entries map[string]bool `json:"entries,omitempty"`
}

// Use is the way in which a path will change.
type Use int

const (
	// Replaced is a path that gets a new file or link.
	Replaced Use = iota
	// Written is a path whose writer follows links. If it is a folder, it keeps new entries.
	Written
	// Filled is a folder of Kubernetes: new entries in it are removed.
	Filled
)

// Add records paths. The first record of a path wins.
func (r *Record) Add(t Tree, use Use, paths ...string) error {
	for _, path := range paths {
		names := []string{filepath.Join(t.Resolve(filepath.Dir(path)), filepath.Base(path))}
		if use != Replaced && !r.covers(names[0]) {
			names = append(names, t.Resolve(path))
		}
		for _, name := range names {
			if err := r.add(t, use, name); err != nil {
				return fmt.Errorf("record %s: %w", path, err)
			}
		}
	}
	return nil
}

// AddAppended records that a file gets a text at its end. If the file exists, Restore removes only that text.
func (r *Record) AddAppended(t Tree, path string, text []byte) error {
	known := r.covers(t.Resolve(path))
	err := r.Add(t, Written, path)
	if at := slices.IndexFunc(r.Paths, func(e entry) bool { return e.Path == t.Resolve(path) }); at >= 0 && !known {
		r.Paths[at].Appended = text
	}
	return err
}

// AddShared records folders that other programs may fill. Restore removes the missing ones if they are empty.
func (r *Record) AddShared(t Tree, folders ...string) {
	for _, path := range folders {
		for path = t.Resolve(path); !t.Exists(path); path = filepath.Dir(path) {
			r.Parents = append(r.Parents, path)
		}
	}
}

func (r *Record) covers(path string) bool {
	return r.Added(path) || slices.ContainsFunc(r.Paths, func(e entry) bool { return e.Path == path })
}

// Added reports whether Restore removes a path.
func (r *Record) Added(path string) bool {
	return slices.ContainsFunc(r.Paths, func(e entry) bool {
		return Within(path, e.Path) && (e.Kind == absent || e.Prune && path != e.Path && !e.Entries[path] && !r.belowOldMount(path, e.Path))
	})
}

// belowOldMount reports whether a path is in a file system that was mounted inside the folder before. The record does not list its entries.
func (r *Record) belowOldMount(path, folder string) bool {
	for parent := filepath.Dir(path); parent != folder && parent != "/"; parent = filepath.Dir(parent) {
		if r.Mounts[parent] > 0 {
			return true
		}
	}
	return false
}

// Had returns the names that a folder of Kubernetes contained.
func (r *Record) Had(t Tree, path string) []string {
	var names []string
	path = t.Resolve(path)
	for _, e := range r.Paths {
		for name := range e.Entries {
			if filepath.Dir(name) == path {
				names = append(names, filepath.Base(name))
			}
		}
	}
	slices.Sort(names)
	return names
}

func (r *Record) add(t Tree, use Use, path string) error {
	if r.covers(path) {
		return nil
	}
	info, err := os.Lstat(t.At(path))
	if missing(err) {
		r.Paths = append(r.Paths, entry{Path: path, Kind: absent})
		r.AddShared(t, filepath.Dir(path))
		return nil
	}
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	e := entry{Path: path, Mode: info.Mode(), UID: int(owner.Uid), GID: int(owner.Gid), Modified: info.ModTime()}
	switch {
	case info.Mode().IsRegular():
		e.Kind, err = file, r.save(t, path)
	case info.Mode()&fs.ModeSymlink != 0:
		e.Kind = link
		e.Target, err = os.Readlink(t.At(path))
	case info.IsDir() && use == Filled:
		e.Kind, e.Prune, e.Entries = folder, true, map[string]bool{}
		err = r.list(t, path, e.Entries)
	case info.IsDir() && !slices.Contains(r.Parents, path):
		e.Kind = folder
	default: // a device or a socket has no content to restore
		return nil
	}
	if err == nil {
		r.Paths = append(r.Paths, e)
	}
	return err
}

func (r *Record) copyOf(path string) string {
	return fmt.Sprintf("%s/%x", r.Copies, sha256.Sum256([]byte(path)))
}

func (r *Record) save(t Tree, path string) error {
	content, err := os.Open(t.At(path))
	if err != nil {
		return err
	}
	defer content.Close()
	return t.Commit(r.copyOf(path), content)
}

func (r *Record) list(t Tree, path string, into map[string]bool) error {
	entries, err := os.ReadDir(t.At(path))
	if err != nil {
		return err
	}
	for _, e := range entries {
		name := path + "/" + e.Name()
		into[name] = true
		if len(into) > maxEntries {
			return fmt.Errorf("it contains more than %d files; move them elsewhere", maxEntries)
		}
		if e.IsDir() && r.Mounts[name] == 0 {
			if err := r.list(t, name, into); err != nil {
				return err
			}
		}
	}
	return nil
}
