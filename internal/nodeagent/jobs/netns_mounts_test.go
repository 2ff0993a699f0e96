// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"archive/tar"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// isolated runs the test again in new network and mount namespaces, and returns true there.
func isolated(t *testing.T) bool {
	if os.Getenv("SLIPWAY_TEST_NETNS") != "1" {
		t.Skip("SLIPWAY_TEST_NETNS=1 is not set: the test creates namespaces and needs root")
	}
	if os.Getenv("SLIPWAY_TEST_ISOLATED") == t.Name() {
		return true
	}
	command := exec.Command(os.Args[0], "-test.v", "-test.timeout=3m", "-test.run=^"+t.Name()+"$")
	command.Env = append(os.Environ(), "SLIPWAY_TEST_ISOLATED="+t.Name())
	command.SysProcAttr = &syscall.SysProcAttr{Unshareflags: unix.CLONE_NEWNET | unix.CLONE_NEWNS} // Go also makes all mounts private
	var output strings.Builder
	command.Stdout, command.Stderr = &output, &output
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Parallel() // after the start: the tests mostly wait, so all of them can run at once
	err := command.Wait()
	if t.Log(&output); err != nil {
		t.Fail()
	}
	return false
}

func (h *testHost) mount(source, point string, flags uintptr, options string) {
	h.t.Helper()
	h.must(os.MkdirAll(h.tree.At(point), 0o755))
	h.must(unix.Mount(source, h.tree.At(point), "tmpfs", flags, options))
	h.t.Cleanup(func() { _ = unix.Unmount(h.tree.At(point), unix.MNT_DETACH) })
}

// realMounts is a testHost whose mount table is the kernel's.
type realMounts struct{ *testHost }

func (r realMounts) unmount(point string) error {
	defer r.refresh()
	return linux{}.unmount(point)
}

func (r realMounts) refresh() {
	table := slices.DeleteFunc(slices.Collect(strings.Lines(undo.Tree{}.Text("/proc/self/mountinfo"))), func(line string) bool {
		return !strings.Contains(line, " "+r.tree.Root+"/")
	})
	r.write(map[string]string{"/proc/self/mountinfo": strings.ReplaceAll(strings.Join(table, ""), r.tree.Root, "")})
}

func TestNetnsCleanUnmountsVolumes(t *testing.T) {
	if !isolated(t) {
		return
	}
	h := newTestHost(t)
	kernel := realMounts{h}
	h.system = kernel
	h.mount("tmpfs", "/var/lib/kubelet", 0, "")
	h.mount("tmpfs", "/mnt/disks", 0, "")
	h.mount("", "/mnt/disks", unix.MS_SHARED, "")
	h.mount("tmpfs", "/mnt/disks/a", 0, "")
	h.write(map[string]string{"/mnt/disks/data": "precious", "/mnt/disks/a/data": "precious"})
	kernel.refresh()
	before := h.state()
	h.must(h.Install())
	h.mount(h.tree.At("/var/lib/kubelet"), "/var/lib/kubelet", unix.MS_BIND, "") // as the kubelet does if the mount is not shared
	h.mount(h.tree.At("/mnt/disks"), volume+" 1", unix.MS_BIND|unix.MS_REC, "")
	h.mount("tmpfs", "/run/containerd/task/rootfs", 0, "")
	h.mount("tmpfs", "/run/containerd/task/rootfs", 0, "")
	kernel.refresh()
	h.must(h.Clean())
	h.expectState(before, "clean")
}

func TestNetnsDiskFillsUp(t *testing.T) {
	if !isolated(t) {
		return
	}
	for _, folder := range []string{programFolder, stateFolder} {
		h := newTestHost(t)
		h.mount("tmpfs", folder, 0, "size=1m")
		entries := slices.Clone(nodeArchive)
		for i := range 300 {
			entries = append(entries, tar.Header{Name: fmt.Sprint("opt/slipway-host/snapshots/file", i)})
		}
		h.setArchive(entries, `"container": false`)
		if folder == stateFolder && os.WriteFile(h.tree.At(folder+"/filler"), make([]byte, 2<<20), 0o600) == nil {
			t.Fatal("the disk is not full")
		}
		before := h.state()
		h.expectError(h.Install(), "install", "no space left", "Free disk space")
		h.must(h.Clean())
		h.expectState(before, "clean")
	}
}
