// SPDX-License-Identifier: Apache-2.0

package installed

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// RestartFile exists from the first change of Restore until its caller has restarted the services.
const RestartFile = protocol.InstalledFolder + "/restart"

func damaged(n *node.Node) []entry {
	if !n.Has(protocol.InstalledSettled) || n.Has(protocol.UpdateDirty) {
		return nil
	}
	found := slices.DeleteFunc(entries(n), func(e entry) bool { return e.holds(n) })
	current := entries(n) // a writer may have begun meanwhile
	return slices.DeleteFunc(found, func(e entry) bool { return !slices.Contains(current, e) })
}

// Inspect compares the host with its record. needsBundle is true if a repair needs protocol.SpareFolder, and the host lacks it.
func Inspect(n *node.Node) (damage protocol.Damage, needsBundle bool) {
	for _, e := range damaged(n) {
		switch {
		case !n.Has(e.path):
			damage.Missing = append(damage.Missing, e.path)
		case e.kind == text || e.kind == sysctl:
			damage.Edited = append(damage.Edited, e.path)
		default:
			damage.Broken = append(damage.Broken, e.path)
		}
		needsBundle = needsBundle || e.needsCopy() && !e.hasCopy(n) && !n.Has(protocol.SpareComplete)
	}
	return damage, needsBundle
}

// Restore puts missing paths back, and with changed also the others. It skips a file that has no source, and continues after a failure.
func Restore(n *node.Node, changed bool) {
	list := slices.DeleteFunc(damaged(n), func(e entry) bool { return !changed && n.Has(e.path) })
	if len(list) > 0 {
		n.Store(RestartFile, "")
	}
	var failure node.Node
	var programs []string
	for _, first := range []bool{true, false} { // second names need their programs
		for _, e := range list {
			if e.needsCopy() != first {
				continue
			}
			one := n.Aside()
			if restored := e.restore(one); restored && one.OK() && e.kind == program {
				programs = append(programs, e.path)
			}
			failure.Fail(one.Err)
		}
	}
	Note(n, programs...) // last, because several may be one file
	n.Remove(protocol.SpareComplete, protocol.SpareFolder)
	n.Fail(failure.Err)
}

func (e entry) restore(n *node.Node) (restored bool) {
	switch {
	case e.needsCopy():
		return e.restoreFile(n)
	case e.kind == sysctl:
		n.Do(func() error { return os.WriteFile(n.Tree.At(e.path), []byte(e.value+"\n"), 0o644) })
		return true
	case e.kind == module:
		n.Run("modprobe", filepath.Base(e.path))
		if !n.Has(e.path) {
			n.Remove(e.file()) // a later kernel has it built in
		}
		return true
	case e.path == protocol.Program:
		own, err := os.Executable()
		n.Fail(err)
		n.Do(func() error { return n.Tree.PlaceProgram(e.path, own) })
	case filepath.Dir(e.path) == pluginFolder && !n.Has(e.value):
		return false
	case filepath.Dir(e.path) == pluginFolder:
		n.Do(func() error { return n.Tree.PlaceProgram(e.path, e.value) })
	default:
		n.Do(func() error { return n.Tree.Link(e.path, e.value) })
	}
	n.Sync(filepath.Dir(e.path))
	return true
}

func (e entry) restoreFile(n *node.Node) (restored bool) {
	source, spare := e.copy(), protocol.SpareFolder+e.path
	switch {
	case e.hasCopy(n) && e.kind == program:
		mode, err := strconv.ParseUint(strings.Split(e.value, ".")[0], 8, 32)
		n.Fail(err)
		n.Do(func() error { return os.Chmod(n.Tree.At(source), fs.FileMode(mode)) })
	case e.hasCopy(n):
	case !n.Has(protocol.SpareComplete) || !n.Has(spare):
		return false
	case e.kind == program:
		source = spare
		// The file may have more names, in containerd's layers and among the plugins. A write into it repairs all of them.
		if n.Has(e.copy()) && strings.Contains(e.value, "."+strconv.FormatInt(n.Size(spare), 10)+".") && n.OK() {
			_ = node.CopyFile(n.Tree.At(spare), n.Tree.At(e.copy())) // it fails for a program that runs
		}
	default:
		source = spare
		// By this time, an update in place recognizes a file that is not the user's.
		n.Do(func() error { return os.Chtimes(n.Tree.At(spare), time.Unix(0, 0), time.Unix(0, 0)) })
	}
	if e.kind != program && n.Has(e.path) {
		n.Put(e.path, protocol.ReplacedFolder+e.path)
	}
	n.Put(source, e.path)
	if e.kind != program && source == spare {
		Note(n, e.path)
	}
	return true
}
