// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
)

// NewMounts returns the mount points in recorded paths that the host did not have, outer ones first.
func (r *Record) NewMounts(now Mounts) []string {
	var points []string
	for point, count := range now {
		isFolder := slices.ContainsFunc(r.Paths, func(e entry) bool { return e.Prune && (e.Path == point || e.Entries[point]) })
		if count > r.Mounts[point] && (isFolder || r.Added(point)) {
			points = append(points, point)
		}
	}
	slices.Sort(points)
	return points
}

// Restore returns all paths to their old state. The caller has unmounted NewMounts. Removal comes first, because the disk may be full.
func (r *Record) Restore(t Tree) error {
	mounts, err := t.Mounts()
	if err != nil {
		return err
	}
	if left := r.NewMounts(mounts); len(left) > 0 {
		return fmt.Errorf("%s is still a mount point; unmount it", left[0])
	}
	var failures []error
	for _, e := range r.Paths {
		failures = append(failures, t.Remove(e.Path+nextSuffix))
		if e.Kind == absent {
			failures = append(failures, t.RemoveAll(e.Path, mounts))
		} else if e.Prune {
			failures = append(failures, prune(t, e.Path, e.Entries, mounts))
		}
	}
	for _, e := range r.Paths {
		if err := r.restore(t, e, mounts); err != nil {
			failures = append(failures, fmt.Errorf("restore %s: %w", e.Path, err))
		}
	}
	for _, parent := range slices.Backward(slices.Sorted(slices.Values(r.Parents))) {
		t.Changing()
		_ = syscall.Rmdir(t.At(parent)) // fails if it has other entries
	}
	return errors.Join(failures...)
}

func prune(t Tree, path string, keep map[string]bool, mounts Mounts) error {
	if info, err := os.Lstat(t.At(path)); err != nil || !info.IsDir() {
		return nil
	}
	entries, err := os.ReadDir(t.At(path))
	for _, e := range entries {
		switch name := path + "/" + e.Name(); {
		case !keep[name]:
			err = errors.Join(err, t.RemoveAll(name, mounts))
		case mounts[name] == 0:
			err = errors.Join(err, prune(t, name, keep, mounts))
		}
	}
	return err
}

func (r *Record) restore(t Tree, e entry, mounts Mounts) error {
	name := t.At(e.Path)
	switch e.Kind {
	case link:
		if target, _ := os.Readlink(name); target != e.Target {
			if err := t.Link(e.Path, e.Target); err != nil {
				return err
			}
		}
		return e.setAttributes(name)
	case folder:
		if err := os.MkdirAll(name, e.Mode.Perm()); err != nil {
			return err
		}
		return e.setAttributes(name)
	case file:
		content, err := os.ReadFile(t.At(r.copyOf(e.Path)))
		if err != nil {
			return err
		}
		if now, err := os.ReadFile(name); err == nil && len(e.Appended) > 0 {
			content = withoutAppended(now, content, e.Appended)
		}
		if info, err := os.Lstat(name); err == nil && info.Mode().IsRegular() && t.Text(e.Path) == string(content) {
			return e.setAttributes(name)
		}
		write := func(name string) error {
			return errors.Join(fill(name, bytes.NewReader(content)), e.setAttributes(name), os.Chtimes(name, e.Modified, e.Modified))
		}
		if mounts[e.Path] > 0 { // such as /etc/hosts in a container, which cannot be replaced
			return write(name)
		}
		return t.replace(e.Path, write)
	}
	return nil
}

// withoutAppended keeps the text where the old content had it already.
func withoutAppended(now, old, appended []byte) []byte {
	if bytes.Count(now, appended) <= bytes.Count(old, appended) {
		return now
	}
	at := bytes.LastIndex(now, appended)
	return slices.Concat(now[:at], now[at+len(appended):])
}

// setAttributes changes nothing that is already right, because the file system may be read-only.
func (e entry) setAttributes(name string) error {
	info, err := os.Lstat(name)
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	if int(owner.Uid) == e.UID && int(owner.Gid) == e.GID && info.Mode() == e.Mode {
		return nil
	}
	// A change of the owner removes the setuid bit, so the mode follows it.
	if err := os.Lchown(name, e.UID, e.GID); err != nil || e.Kind == link {
		return err
	}
	return os.Chmod(name, e.Mode)
}

// Names returns the recorded paths that exist. With folders false, it omits folders.
func (r *Record) Names(t Tree, folders bool) []string {
	var names []string
	for _, e := range r.Paths {
		if info, err := os.Lstat(t.At(e.Path)); err == nil && (folders || !info.IsDir()) {
			names = append(names, e.Path)
		}
	}
	return names
}

// CopyOriginal writes the recorded file of a path to another tree. It does nothing if the path was no file.
func (r *Record) CopyOriginal(t Tree, path string, to Tree) error {
	resolved := t.Resolve(path)
	at := slices.IndexFunc(r.Paths, func(e entry) bool { return e.Path == resolved && e.Kind == file })
	if at < 0 {
		return nil
	}
	content, err := os.ReadFile(t.At(r.copyOf(resolved)))
	if err != nil {
		return err
	}
	return errors.Join(to.Commit(path, bytes.NewReader(content)), r.Paths[at].setAttributes(to.At(path)))
}
