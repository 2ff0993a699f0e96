// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"

	"github.com/slipway-project/slipway/internal/nodeagent/endpoint"
	"github.com/slipway-project/slipway/internal/nodeagent/netstate"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// testHost is a host below a temporary folder, with a fake /proc and a fake system.
type testHost struct {
	*Host
	t        *testing.T
	archive  string
	free     int64
	commands []string
	active   map[string]bool
	input    string // of the last command that had one
	busy     string // a mount point that cannot be unmounted
	// killAt is the number of the change before which the agent is killed, or 0.
	killAt, changes int
}

type exit int

func (e exit) Error() string { return fmt.Sprint("exit status ", int(e)) }
func (e exit) ExitCode() int { return int(e) }

type killed struct{}

var nodeArchive = []tar.Header{
	{Name: "opt/", Typeflag: tar.TypeDir, Mode: 0o700},
	{Name: "opt/slipway-host/bin/kubelet", Mode: 0o755},
	{Name: "opt/slipway-host/bin/kubectl", Typeflag: tar.TypeSymlink, Linkname: "kubelet"},
	{Name: "opt/slipway-host/cni/ptp", Mode: 0o755},
	{Name: "opt/slipway-host/snapshots/1/fs/server", Typeflag: tar.TypeLink, Linkname: "opt/slipway-host/bin/kubelet"},
	{Name: "opt/slipway-host/pause-image", Mode: 0o644},
	{Name: "var/lib/containerd/snapshots/1", Typeflag: tar.TypeSymlink, Linkname: "/opt/slipway-host/snapshots/1"},
}

// memoryFolder prefers a file system in memory, because the tests synchronize thousands of files.
func memoryFolder(t *testing.T) string {
	folder, err := os.MkdirTemp("/dev/shm", "slipway-host-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(folder) })
	return folder
}

func newTestHost(t *testing.T) *testHost {
	h := &testHost{t: t, free: 1 << 30, active: map[string]bool{}}
	h.Host = &Host{tree: undo.Tree{Root: memoryFolder(t), BeforeChange: h.change}, system: h}
	h.write(map[string]string{
		"/etc/passwd": "root:x:0:0::/root:/bin/sh\nadmin:x:1000:1000::/home/admin:/bin/sh\n", "/etc/group": "root:x:0:\n", "/etc/hosts": "old\n",
		"/etc/containerd/config.toml": "old\n", "/etc/cni/net.d/99-old.conf": "old\n", "/usr/local/bin/kubectl": "old\n", "/run/resolver": "old\n",
		"/var/lib/etcd/lost+found/1": "", "/var/lib/cloud/data/id": "", wantsFolder + "/ssh.service": "", programFolder + "/slipway-host": "",
		"/proc/sys/net/ipv4/ip_forward": "0\n", "/proc/sys/kernel/panic": "0\n", "/sys/module/overlay/refcnt": "0\n",
		"/proc/1/cgroup": "0::/machine/init.scope\n", "/proc/self/mountinfo": mountLine("/") + mountLine("/var/lib/etcd") + mountLine("/etc/hosts"),
	})
	h.must(os.Chmod(h.tree.At("/usr/local/bin/kubectl"), 0o750))
	h.must(os.Symlink("../run/resolver", h.tree.At("/etc/resolv.conf")))
	h.must(os.Mkdir(h.tree.At("/proc/self/ns"), 0o755))
	h.must(os.Symlink("host", h.tree.At("/proc/self/ns/mnt")))
	h.must(os.Symlink("host", h.tree.At("/proc/self/ns/net")))
	h.setArchive(nodeArchive, `"endpoint": {"address": "192.0.2.100", "port": 6443}`)
	return h
}

func mountLine(point string) string { return "1 0 0:1 / " + point + " rw - ext4 disk rw\n" }

func (h *testHost) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *testHost) write(files map[string]string) {
	h.t.Helper()
	for path, content := range files {
		h.must(os.MkdirAll(filepath.Dir(h.tree.At(path)), 0o755))
		h.must(os.WriteFile(h.tree.At(path), []byte(content), 0o644))
	}
}

var encoder, _ = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))

func (h *testHost) upload(content []byte) string {
	packed := encoder.EncodeAll(content, nil)
	sum := fmt.Sprintf("%x", sha256.Sum256(packed))
	h.write(map[string]string{uploadFolder + "/" + sum: string(packed)})
	return sum
}

// setArchive uploads an archive in which each file contains its name.
func (h *testHost) setArchive(entries []tar.Header, moreSettings string) {
	var content bytes.Buffer
	archive := tar.NewWriter(&content)
	for _, header := range entries {
		if header.Typeflag == 0 {
			header.Size = int64(len(header.Name))
		}
		h.must(archive.WriteHeader(&header))
		_, err := io.WriteString(archive, header.Name[:header.Size])
		h.must(err)
	}
	h.must(archive.Close())
	h.archive = h.upload(content.Bytes())
	h.write(map[string]string{settingsFile: fmt.Sprintf(`{"archive": %q, "nodeAddress": "192.0.2.1", %s}`, h.archive, moreSettings)})
}

func (h *testHost) addProcess(pid int, program, cgroup, namespace string) {
	folder := fmt.Sprint("/proc/", pid)
	h.write(map[string]string{
		folder + "/status": "Name:\tx\nState:\tS (sleeping)\nPPid:\t1\nUid:\t0\t0\n", folder + "/cgroup": "0::" + cgroup + "\n",
		folder + "/cmdline": program + "\x00--flag\x00", folder + "/ns/uts": "",
	})
	for name, target := range map[string]string{"/exe": program, "/ns/mnt": namespace, "/ns/net": namespace} {
		h.must(os.Symlink(target, h.tree.At(folder+name)))
	}
}

// state describes all files, except Slipway's own state.
func (h *testHost) state() map[string]string {
	all := map[string]string{"active units": fmt.Sprint(h.active)}
	h.must(filepath.Walk(h.tree.Root, func(name string, info fs.FileInfo, err error) error {
		path := strings.TrimPrefix(name, h.tree.Root)
		if err != nil || path == "/var/lib/slipway" {
			return filepath.SkipDir
		}
		target, _ := os.Readlink(name)
		if all[path] = info.Mode().String() + " " + target; info.Mode().IsRegular() {
			all[path] += h.tree.Text(path)
		}
		return nil
	}))
	return all
}

func (h *testHost) expectState(want map[string]string, when string) {
	h.t.Helper()
	if diff := cmp.Diff(want, h.state()); diff != "" {
		h.t.Fatalf("%s (-want +got):\n%s", when, diff)
	}
}

func (h *testHost) expectError(err error, marker string, words ...string) {
	h.t.Helper()
	text := h.tree.Text(errorFile)
	lacks := func(word string) bool { return !strings.Contains(text, word) }
	if err == nil || h.isDone(marker) || strings.Count(text, "\n") != 1 || slices.ContainsFunc(words, lacks) {
		h.t.Fatalf("the job returned %v and wrote %q; want one line with %q, and no marker", err, text, words)
	}
}

func (h *testHost) change() {
	if h.changes++; h.changes == h.killAt {
		panic(killed{})
	}
}

// killedAt runs a job until its nth change, and reports whether it got that far.
func (h *testHost) killedAt(n int, job func() error) (wasKilled bool) {
	h.killAt, h.changes = n, 0
	defer func() {
		h.killAt = 0
		if cause := recover(); cause == (killed{}) {
			wasKilled = true
		} else if cause != nil {
			panic(cause)
		}
	}()
	h.must(job())
	return false
}

func (h *testHost) run(input io.Reader, program string, args ...string) error {
	h.change()
	h.commands = append(h.commands, program+" "+strings.Join(args, " "))
	if input != nil {
		content, err := io.ReadAll(input)
		h.input = string(content)
		return err
	}
	switch program + " " + args[0] {
	case "systemctl start":
		for _, unit := range args[1:] {
			if !h.tree.Exists(unitFolder + "/" + unit) {
				return exit(5)
			}
			h.active[unit] = true
		}
	case "systemctl stop":
		if !h.active[args[1]] {
			return exit(5)
		}
		delete(h.active, args[1])
	case "id -u":
		if args[1] != "ldap" {
			return exit(1)
		}
	case "userdel new":
		h.write(map[string]string{"/etc/passwd": strings.Replace(h.tree.Text("/etc/passwd"), newAccount, "", 1)})
	}
	return nil
}

const newAccount = "new:x:1001:1001::/home/new:/bin/sh\n"

func (h *testHost) signal(pid int, signal syscall.Signal) {
	h.change()
	h.commands = append(h.commands, fmt.Sprint("kill ", int(signal), " ", pid))
	h.must(os.RemoveAll(h.tree.At(fmt.Sprint("/proc/", pid))))
}

// unmount makes the files of the mount disappear.
func (h *testHost) unmount(name string) error {
	h.change()
	point := strings.TrimPrefix(name, h.tree.Root)
	if point == h.busy {
		return syscall.EBUSY
	}
	h.write(map[string]string{"/proc/self/mountinfo": strings.Replace(h.tree.Text("/proc/self/mountinfo"), mountLine(point), "", 1)})
	if err := os.Remove(name + "/data"); !errors.Is(err, syscall.ENOTDIR) {
		return err
	}
	return nil
}

func (h *testHost) unloadModule(name string)                       { h.commands = append(h.commands, "unload "+name) }
func (h *testHost) freeSpace(string) (int64, error)                { return h.free, nil }
func (h *testHost) syncFileSystem(string) error                    { h.change(); return nil }
func (h *testHost) recordNetwork() (netstate.Record, error)        { return netstate.Record{}, nil }
func (h *testHost) restoreNetwork(netstate.Record, []string) error { h.change(); return nil }
func (h *testHost) checkEndpoint(endpoint.Config) error            { return nil }
func (h *testHost) dropEndpoint(endpoint.Config) error             { h.change(); return nil }
