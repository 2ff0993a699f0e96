// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

var (
	// podGroup matches the cgroup of a Pod, with the drivers cgroupfs and systemd. The name of a static Pod's has a hash.
	podGroup = regexp.MustCompile(`^(/[^/]+)*?/[\w.-]*kubepods[\w.-]*(/[\w.-]+)*?/([\w-]+-)?pod[0-9a-f_-]{32,36}(\.slice)?/`)
	// kubeletMount matches the mounts that the kubelet prepares. Agents of monitoring and storage see them in its folder.
	kubeletMount = regexp.MustCompile(`/[0-9a-f-]{32,36}/(volumes/kubernetes\.io~|volume-subpaths/)`)
	unescape     = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace
)

// mount is a line of mountinfo. It shows the folder root of a device at point.
type mount struct {
	device, root, point, kind string
	writable, freezer         bool
}

// mountsOf returns none for a process that has ended.
func mountsOf(process string) (all []mount) {
	text, _ := os.ReadFile(process + "/mountinfo")
	for line := range strings.Lines(string(text)) {
		before, after, _ := strings.Cut(strings.TrimSpace(line), " - ")
		if own, system := strings.Split(before, " "), strings.Split(after, " "); len(own) >= 6 && len(system) >= 3 {
			all = append(all, mount{
				device: own[2], root: unescape(own[3]), point: unescape(own[4]), kind: system[0],
				writable: strings.HasPrefix(own[5], "rw"), freezer: slices.Contains(strings.Split(system[2], ","), "freezer"),
			})
		}
	}
	return all
}

func within(path, folder string) bool { return folder == "/" || undo.Within(path, folder) }

// machine has the agent's own view of mounts and cgroups.
type machine struct {
	mounts []mount
	groups string
	// folders have the device and the root that a mount of each would have.
	folders []mount
}

func lookAt(folders []string) (*machine, error) {
	groups, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	m := &machine{mounts: mountsOf("/proc/self"), groups: strings.ReplaceAll(string(groups), "\n", "/\n")}
	for _, folder := range folders {
		path, err := filepath.EvalSymlinks(folder)
		if err != nil {
			return nil, err
		}
		var on mount
		for _, other := range m.mounts {
			if within(path, other.point) && len(other.point) >= len(on.point) {
				on = other
			}
		}
		if on.point == "" {
			return nil, fmt.Errorf("/proc/self/mountinfo lacks the disk of %s", folder)
		}
		m.folders = append(m.folders, mount{device: on.device, root: filepath.Join(on.root, strings.TrimPrefix(path, on.point))})
	}
	return m, nil
}

// writers returns the freezers of the Pods that can write to a folder through a mount of their own. It asks the kernel, like checkUnused.
func (m *machine) writers() (pods []freezer, _ error) {
	processes, err := filepath.Glob("/proc/[0-9]*")
	answers := map[[2]string]bool{}
	for _, process := range processes {
		namespace, _ := os.Readlink(process + "/ns/mnt") // a process that has ended has no mounts
		root, _ := os.Readlink(process + "/root")
		writes, known := answers[[2]string{namespace, root}]
		if !known {
			mounts := mountsOf(process)
			writes = slices.ContainsFunc(mounts, m.givesAccess)
			if len(mounts) > 0 && namespace != "" {
				answers[[2]string{namespace, root}] = writes
			}
		}
		if !writes {
			continue
		}
		groups, _ := os.ReadFile(process + "/cgroup")
		if pod, found := m.podOf(string(groups)); found && !slices.Contains(pods, pod) {
			pods = append(pods, pod)
		} else if !found && len(mountsOf(process)) > 0 {
			return nil, fmt.Errorf("process %s has a volume mounted, but is in no cgroup of a Pod that can be frozen; "+
				"stop it, or choose the consistency Stop or Commands", filepath.Base(process))
		}
	}
	return pods, err
}

// givesAccess is false for the machine's own mounts, which a container with the machine's root has too.
func (m *machine) givesAccess(to mount) bool {
	return to.writable && slices.ContainsFunc(m.folders, func(folder mount) bool { return to.device == folder.device && within(to.root, folder.root) }) &&
		!kubeletMount.MatchString(to.point) &&
		!slices.ContainsFunc(m.mounts, func(own mount) bool {
			return own.device == to.device && own.root == to.root && !kubeletMount.MatchString(own.point) && strings.HasSuffix(to.point, own.point)
		})
}

// podOf prefers the freezer of cgroup v1, as runc does on a machine with both versions.
func (m *machine) podOf(groups string) (pod freezer, found bool) {
	for line := range strings.Lines(groups) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		v1 := len(fields) == 3 && slices.Contains(strings.Split(fields[1], ","), "freezer")
		if len(fields) < 3 || !v1 && (fields[1] != "" || found) {
			continue
		}
		group := podGroup.FindString(fields[2] + "/")
		if outer := group; group != "" && strings.Contains(m.groups, ":"+outer) { // the machine is itself a Pod
			group = podGroup.FindString(fields[2][len(outer)-1:] + "/")
			if group != "" {
				group = strings.TrimSuffix(outer, "/") + group
			}
		}
		for _, at := range m.mounts {
			canFreeze := v1 && at.kind == "cgroup" && at.freezer || !v1 && at.kind == "cgroup2"
			if group != "" && canFreeze && at.writable && within(group, at.root) {
				pod, found = freezer{filepath.Join(at.point, strings.TrimPrefix(group, at.root)), v1}, true
			}
		}
	}
	return pod, found
}

// freezer is the cgroup of a Pod. Its state also holds for containers that start in it, and is apart from that of each container.
type freezer struct {
	folder string
	v1     bool
}

// control returns the file that freezes, and its value.
func (f freezer) control(frozen bool) (path, value string) {
	if f.v1 {
		return f.folder + "/freezer.state", map[bool]string{true: "FROZEN", false: "THAWED"}[frozen]
	}
	return f.folder + "/cgroup.freeze", map[bool]string{true: "1", false: "0"}[frozen]
}

func (f freezer) set(frozen bool) error {
	path, value := f.control(frozen)
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err == nil {
		_, err = file.WriteString(value)
		err = errors.Join(err, file.Close())
	}
	if f.isGone(err) {
		return nil
	}
	return err
}

// isGone distinguishes a Pod that has ended from a kernel without the file.
func (f freezer) isGone(err error) bool {
	_, missing := os.Stat(f.folder)
	return errors.Is(err, syscall.ENODEV) || err != nil && errors.Is(missing, fs.ErrNotExist)
}

// has reports whether a file has a line. A Pod that has ended writes as little as a frozen one.
func (f freezer) has(file, line string) bool {
	text, err := os.ReadFile(f.folder + "/" + file)
	return f.isGone(err) || slices.Contains(strings.Split(string(text), "\n"), line)
}

// isSet is true from the request on. isFrozen is true when all processes have stopped, and false for a moment whenever another joins them.
func (f freezer) isSet() bool {
	if f.v1 {
		return f.has("freezer.self_freezing", "1")
	}
	return f.has("cgroup.freeze", "1")
}

func (f freezer) isFrozen() bool {
	if f.v1 {
		return f.has("freezer.state", "FROZEN")
	}
	return f.has("cgroup.events", "frozen 1")
}
