// SPDX-License-Identifier: Apache-2.0

package installed

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const (
	programFolder = "/opt/slipway-host"
	// Pod networks and administrators put their own programs into these two folders, also under the names of ours.
	pluginFolder, commandFolder = "/opt/cni/bin", "/usr/local/bin"
)

// The kinds of entries. protocol.InstalledScript has the same checks as entry.holds.
const (
	// text has the SHA-256 of a configuration file.
	text = "text"
	// adopted is a text that the user's bootstrap has changed. It only has to exist.
	adopted = "adopted"
	// program has the mode, size and time of a file in programFolder.
	program = "program"
	// link has the target of a symbolic link, such as the one that enables a unit.
	link = "link"
	// shared is a second name of a program, which another program may replace. It has the first name.
	shared = "shared"
	// sysctl has the lowest value.
	sysctl = "sysctl"
	module = "module"
)

type entry struct{ kind, value, path string }

// fileOf returns the name of an entry in the record, without its extension.
func fileOf(path string) string {
	return fmt.Sprintf("%s/%.10x", protocol.InstalledFolder, sha256.Sum256([]byte(path)))
}

func (e entry) file() string { return fileOf(e.path) + ".entry" }
func (e entry) copy() string { return fileOf(e.path) + ".copy" }

// entries returns the record in the order of its paths. It skips unreadable entries.
func entries(n *node.Node) (all []entry) {
	for _, file := range n.Tree.Glob(protocol.InstalledFolder + "/*.entry") {
		if words := strings.Fields(n.Tree.Text(file)); len(words) == 3 {
			all = append(all, entry{words[0], words[1], words[2]})
		}
	}
	slices.SortFunc(all, func(a, b entry) int { return strings.Compare(a.path, b.path) })
	return all
}

// describe returns the entry for the present state of a path. Its kind is empty if the path cannot have one.
func describe(n *node.Node, path string) entry {
	info, err := os.Lstat(n.Tree.At(path))
	target, _ := os.Readlink(n.Tree.At(path))
	switch folder := filepath.Dir(path); {
	case err != nil || strings.ContainsAny(path+target, " \t\n\\"):
	case folder == "/sys/module":
		return entry{module, "-", path}
	case undo.Within(path, "/proc/sys"):
		return entry{sysctl, strings.TrimSpace(n.Tree.Text(path)), path}
	case path == protocol.Program:
		return entry{shared, "-", path} // each version of the controllers sends its own
	case folder == pluginFolder:
		return entry{shared, programFolder + "/cni/" + filepath.Base(path), path}
	case target != "" && folder == commandFolder:
		return entry{shared, target, path}
	case target != "":
		return entry{link, target, path}
	case !info.Mode().IsRegular():
	case undo.Within(path, programFolder):
		return entry{program, signature(info), path}
	default:
		return entry{text, sumOf(n, path), path}
	}
	return entry{path: path}
}

func signature(info fs.FileInfo) string {
	return fmt.Sprintf("%o.%d.%d", info.Mode().Perm(), info.Size(), info.ModTime().Unix())
}

func sumOf(n *node.Node, path string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(n.Tree.Text(path))))
}

func numberIn(n *node.Node, path string) int {
	number, _ := strconv.Atoi(strings.TrimSpace(n.Tree.Text(path)))
	return number
}

// holds reports whether the host agrees with the entry.
func (e entry) holds(n *node.Node) bool {
	target, _ := os.Readlink(n.Tree.At(e.path))
	info, err := os.Stat(n.Tree.At(e.path))
	switch e.kind {
	case text:
		return err == nil && info.Mode().IsRegular() && sumOf(n, e.path) == e.value
	case adopted, module:
		return err == nil
	case program:
		return err == nil && target == "" && signature(info) == e.value
	case link:
		meant, meantErr := os.Stat(n.Tree.At(filepath.Dir(e.path)) + "/" + e.value) // systemctl enable writes an absolute target
		return target == e.value || err == nil && meantErr == nil && os.SameFile(info, meant)
	case shared:
		return err == nil && info.Mode()&0o111 != 0 && info.Size() > 0 || target == e.value
	case sysctl:
		lowest, _ := strconv.Atoi(e.value)
		return err != nil || numberIn(n, e.path) >= lowest || mayBeLow(n, e.path)
	}
	return true // of a later version
}

// mayBeLow reports whether a sysctl is below its entry on purpose.
func mayBeLow(n *node.Node, path string) bool {
	name := filepath.Base(path)
	if name == "ip_forward" { // an agent of the Pod network that cannot write it enables each link instead
		return numberIn(n, filepath.Dir(path)+"/conf/lo/forwarding") == 1
	}
	// The administrator's limit returns at each boot, so no repair would last.
	setting := regexp.MustCompile(fmt.Sprintf(`(?m)^[^#;\n]*%s[ \t]*=[ \t]*%d[ \t]*$`, regexp.QuoteMeta(name), numberIn(n, path)))
	files := slices.Concat([]string{"/etc/sysctl.conf"}, n.Tree.Glob("/etc/sysctl.d/*.conf"), n.Tree.Glob("/usr/lib/sysctl.d/*.conf"))
	return slices.ContainsFunc(files, func(file string) bool { return setting.MatchString(n.Tree.Text(file)) })
}

// hasCopy is false for a program that was overwritten, because its copy is a second link to it.
func (e entry) hasCopy(n *node.Node) bool {
	info, err := os.Stat(n.Tree.At(e.copy()))
	switch {
	case err != nil:
		return false
	case e.kind == program:
		return strings.HasSuffix(e.value, fmt.Sprintf(".%d.%d", info.Size(), info.ModTime().Unix()))
	}
	return e.kind == adopted || sumOf(n, e.copy()) == e.value
}

func (e entry) needsCopy() bool { return e.kind == text || e.kind == adopted || e.kind == program }
