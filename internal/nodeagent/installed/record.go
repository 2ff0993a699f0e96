// SPDX-License-Identifier: Apache-2.0

// Package installed keeps the record of the files, links and kernel settings that Slipway has written on a host, finds differences, and
// undoes them (docs/adr/0123-installed-files.md). Each path has its own entry, so writers need no lock, and an update in place rolls an
// entry back with its file.
package installed

import (
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// completeFile shows that the record has the installation. On a node of an earlier version it has only later changes, and is never checked.
const completeFile = protocol.InstalledFolder + "/complete"

// manyPaths are made durable together.
const manyPaths = 20

// Run runs a command of the bootstrap, or of a script that writes files.
func Run(n *node.Node, command string, paths []string) {
	switch command {
	case "settle":
		Settle(n)
	case "forget":
		Forget(n, paths...)
	case "note":
		Note(n, paths...)
	default:
		n.Failf("%q is no command for the record of installed files", command)
	}
}

// isHost is false in a container, whose image has its files. The rules of a firewall come before the settings.
func isHost(n *node.Node) bool {
	return n.Has("/var/lib/slipway/host/claim") || n.Has("/var/lib/slipway/host/settings.json")
}

// Change runs a write of some paths, and records the result. If it is interrupted, the paths have no entries until it is repeated.
func Change(n *node.Node, write func(), paths ...string) {
	Forget(n, paths...)
	write()
	Note(n, paths...)
}

// Forget removes the entries of paths, and of the files below them.
func Forget(n *node.Node, paths ...string) {
	for _, e := range entries(n) {
		if slices.ContainsFunc(paths, func(path string) bool { return undo.Within(e.path, path) }) {
			n.Remove(e.file(), e.copy())
		}
	}
}

// Note records the present state of paths, and of the files below them.
func Note(n *node.Node, paths ...string) {
	if !isHost(n) {
		return
	}
	var found []entry
	for _, path := range paths {
		found = append(found, describeAll(n, path)...)
	}
	store(n, found)
}

func describeAll(n *node.Node, path string) (found []entry) {
	if e := describe(n, path); e.kind != "" {
		return []entry{e}
	}
	if n.Is(path, fs.ModeDir) {
		for _, below := range n.Entries(path) {
			found = append(found, describeAll(n, below)...)
		}
	}
	return found
}

func store(n *node.Node, list []entry) {
	if len(list) == 0 {
		return
	}
	n.MakeFolder(protocol.InstalledFolder, 0o700)
	for _, e := range list {
		n.Do(func() error { return n.Tree.Remove(e.copy()) })
		if e.kind == program && n.OK() {
			_ = os.Link(n.Tree.At(e.path), n.Tree.At(e.copy())) // it needs no space; if /opt is another file system, the bundle is the copy
		} else if e.needsCopy() {
			n.Do(func() error { return node.CopyFile(n.Tree.At(n.Tree.Resolve(e.path)), n.Tree.At(e.copy())) })
		}
		n.Do(func() error { return n.Tree.Write(e.file(), fmt.Sprintln(e.kind, e.value, e.path)) })
		if len(list) < manyPaths {
			n.Sync(e.file())
		}
	}
	if len(list) < manyPaths {
		n.Sync(protocol.InstalledFolder)
	} else {
		n.SyncFileSystem(protocol.InstalledFolder)
	}
}

// Complete ends the record of an installation.
func Complete(n *node.Node) { n.Store(completeFile, "") }

// Settle ends the bootstrap: all changes until now are the user's.
func Settle(n *node.Node) {
	if !n.Has(completeFile) || n.Has(protocol.InstalledSettled) {
		return
	}
	for _, e := range entries(n) {
		if !e.holds(n) {
			adopt(n, e)
		}
	}
	n.Store(protocol.InstalledSettled, "")
}

// Adopt accepts the user's version of those paths that have an entry.
func Adopt(n *node.Node, paths ...string) {
	for _, e := range entries(n) {
		if slices.Contains(paths, e.path) && (e.kind == adopted || !e.holds(n)) {
			adopt(n, e)
		}
	}
}

// adopt keeps a copy of a configuration file, because the removal of a package may still delete it.
func adopt(n *node.Node, e entry) {
	if (e.kind == text || e.kind == adopted) && n.Is(e.path, 0) {
		store(n, []entry{{adopted, "-", e.path}})
	} else {
		n.Remove(e.file(), e.copy())
	}
}

// Has reports whether a path has an entry.
func Has(n *node.Node, path string) bool { return n.Has(entry{path: path}.file()) }

// Files returns the files in which the record of a host describes a path.
func Files(n *node.Node, path string) []string {
	if !isHost(n) {
		return nil
	}
	return []string{entry{path: path}.file(), entry{path: path}.copy()}
}
