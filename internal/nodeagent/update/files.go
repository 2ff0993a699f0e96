// SPDX-License-Identifier: Apache-2.0

package update

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// save copies a path before its first change.
func (u *update) save(path string) {
	if u.Listed(savedList, path) {
		return
	}
	if info, err := os.Lstat(u.Tree.At(path)); err == nil && info.IsDir() {
		u.Failf("%s is a directory; correct the path of that file", path)
	} else if err == nil {
		u.Copy(path, saved+path)
	}
	u.Add(savedList, path)
}

// saveEntry makes a rollback return a path's entry in the record of installed files with the path.
func (u *update) saveEntry(path string) {
	for _, file := range installed.Files(u.Node, path) {
		u.save(file)
	}
}

// noteUserFiles follows a user who replaces one of Slipway's files, or gives it back.
func (u *update) noteUserFiles() {
	for _, path := range slices.Concat(u.Written, u.Removed) {
		for _, file := range []string{path, u.resolve(path)} {
			if !installed.Has(u.Node, file) {
				continue
			}
			u.saveEntry(file)
			if slices.Contains(u.Written, path) || !u.Has(file) {
				installed.Adopt(u.Node, file)
			} else {
				installed.Note(u.Node, file)
			}
		}
	}
}

// restore skips the manifests of the control plane, which change only while its components are stopped.
func (u *update) restore(paths ...string) {
	for _, path := range paths {
		u.Remove(path + ".slipway-next")
		if !slices.ContainsFunc(node.Components, func(name string) bool { return path == node.Manifest(node.Manifests, name) }) {
			u.Put(saved+path, path)
		}
	}
}

// before returns the text of a file from before all attempts.
func (u *update) before(path string) string {
	if u.Listed(savedList, path) {
		path = saved + path
	}
	return u.Get(path)
}

// leftovers returns the files that failed attempts may have changed, without the programs of this one.
func (u *update) leftovers() []string {
	if !u.Has(damaged) {
		return nil
	}
	return without(u.Lines(savedList), u.Lines(programList))
}

func without(all, others []string) []string {
	return slices.DeleteFunc(all, func(one string) bool { return slices.Contains(others, one) })
}

// resolve follows a link, as the writer of the user's files does.
func (u *update) resolve(path string) string {
	if _, err := os.Readlink(u.Tree.At(path)); err == nil {
		return u.Tree.Resolve(path)
	}
	return path
}

// isEdited reports whether a file is configuration that has changed since the bootstrap began, and so is the user's.
func (u *update) isEdited(path string) bool {
	file, err := os.Lstat(u.Tree.At(path))
	start, startErr := os.Stat(u.Tree.At("/var/lib/slipway/bootstrap/started"))
	return undo.Within(path, "/etc") && err == nil && startErr == nil && !file.ModTime().Before(start.ModTime())
}

func (u *update) markUnedited(path string) {
	u.Do(func() error {
		return unix.UtimesNanoAt(unix.AT_FDCWD, u.Tree.At(path), make([]unix.Timespec, 2), unix.AT_SYMLINK_NOFOLLOW)
	})
}

// writeFiles returns a removed file to the state of the image or the host.
func (u *update) writeFiles() {
	u.recordSecrets()
	touched := slices.Concat(u.Written, u.Removed)
	for _, path := range append(slices.Clone(touched), kubeletDefaults) {
		u.save(u.resolve(path))
	}
	for _, path := range u.Removed {
		if u.Has(originals + path) {
			u.markUnedited(originals + path)
		}
		u.Put(originals+path, u.resolve(path))
	}
	u.Run("sh", "-e", filesScript)
	u.changeKernel()
	for _, path := range touched {
		if file := u.resolve(path); !u.Same(saved+file, file) {
			u.Add(changedList, file)
			u.Add(changedList, path)
		}
	}
	u.syncFiles(append(touched, kubeletDefaults))
	u.noteUserFiles()
}

// syncFiles is for the files that another program has written. Some file systems, such as /proc, refuse it.
func (u *update) syncFiles(paths []string) {
	for _, path := range paths {
		path = u.resolve(path)
		if u.Is(path, 0) {
			u.Aside().Sync(path)
			u.Aside().Sync(filepath.Dir(path))
		}
	}
}

// hasChanges reports whether a mounted file or folder contains a changed file.
func (u *update) hasChanges(mounted string) bool {
	return filepath.IsAbs(mounted) &&
		slices.ContainsFunc(u.Lines(changedList), func(path string) bool { return undo.Within(path, strings.TrimSuffix(mounted, "/")) })
}

var (
	ownSigner    = regexp.MustCompile(`(?m)--cluster-signing-cert-file=.*/ca-signer\.crt$`)
	usualSigner  = regexp.MustCompile(`(--cluster-signing-cert-file=.*)/ca\.crt`)
	firstMembers = regexp.MustCompile(`(?m)^ *- --initial-cluster(-state)?=.*\n`)
)

// withJoinedSettings keeps two settings of a manifest that only the join of this machine could compute.
func withJoinedSettings(before, after string) string {
	if ownSigner.MatchString(before) {
		after = usualSigner.ReplaceAllString(after, "$1/ca-signer.crt")
	}
	if members, at := firstMembers.FindAllString(before, -1), firstMembers.FindStringIndex(after); members != nil && at != nil {
		after = after[:at[0]] + strings.Join(members, "") + firstMembers.ReplaceAllString(after[at[0]:], "")
	}
	return after
}
