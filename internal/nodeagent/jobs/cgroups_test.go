// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// watchedSignals is the real system, with a call before each signal.
type watchedSignals struct {
	linux
	before func()
}

func (w watchedSignals) signal(pid int, signal syscall.Signal) {
	w.before()
	w.linux.signal(pid, signal)
}

func TestKillingEndsFrozenContainers(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NETNS") != "1" {
		t.Skip("SLIPWAY_TEST_NETNS=1 is not set: the test creates cgroups and needs root")
	}
	const pod, container = "/kubepods.slice/pod.slice", "/kubepods.slice/pod.slice/container.scope"
	for by, frozen := range map[string]string{"runc": container, "a backup": pod} {
		t.Run("frozen by "+by, func(t *testing.T) {
			host := fmt.Sprint("/slipway-test-", os.Getpid())
			freezer := cgroupFolder + "/freezer" + host
			if unix.Access(cgroupFolder+"/freezer/tasks", unix.W_OK) != nil {
				t.Skip("this host has no freezer of cgroup v1")
			}
			const other = "/system.slice"
			t.Cleanup(func() { shell(t, "find "+freezer+" -depth -type d -delete") })
			shell(t, fmt.Sprintf("mkdir -p %[1]s%[2]s %[1]s%[3]s; echo FROZEN >%[1]s%[3]s/freezer.state", freezer, container, other))
			sleeper := exec.Command("sleep", "600")
			if err := sleeper.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				_ = sleeper.Process.Kill()
				shell(t, "echo THAWED >"+freezer+frozen+"/freezer.state")
				_ = sleeper.Wait()
			})
			pid := sleeper.Process.Pid
			shell(t, fmt.Sprintf("echo %d >%s/cgroup.procs; echo FROZEN >%s/freezer.state", pid, freezer+container, freezer+frozen))
			state := func(group string) string { return undo.Tree{Root: freezer}.Text(group + "/freezer.state") }
			isFrozen := func() bool { return state(container) == "FROZEN\n" }
			eventually(t, "the container is frozen", isFrozen)
			frozenAtSignal := sync.OnceValue(isFrozen)

			// The host has this one process, and its hierarchy starts at the test's cgroup.
			h := &Host{tree: undo.Tree{Root: t.TempDir()}, system: watchedSignals{before: func() { frozenAtSignal() }}}
			shell(t, fmt.Sprintf(`cd %[1]s; mkdir -p proc/1 .%[2]s; ln -s /proc/%[3]d proc/; ln -s %[4]s .%[2]s/freezer
sed -n 's|:freezer:.*|:freezer:%[5]s|p' /proc/self/cgroup >proc/1/cgroup`, h.tree.Root, cgroupFolder, pid, freezer, host))
			all := func(process) bool { return true }
			if found := h.processes(all); !slices.Equal(found, []int{pid}) {
				t.Fatalf("the host has the processes %v, want %d", found, pid)
			}
			if err := h.killContainers(); err != nil {
				t.Fatal(err)
			}
			// cgroup v1 shows an exiting process in the root cgroup, and this host has no shim whose child it would be.
			eventually(t, "the process has ended", func() bool { return len(h.processes(all)) == 0 })
			if !frozenAtSignal() {
				t.Error("the container was thawed before the signal, and could write again")
			}
			if state(other) != "FROZEN\n" {
				t.Errorf("a cgroup outside the Pods is now %s", state(other))
			}
		})
	}
}
