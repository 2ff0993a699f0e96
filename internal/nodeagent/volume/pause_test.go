// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// TestFreezeDuringVfork repeats pauses of a shell that starts programs without end. Some requests meet a vfork.
func TestFreezeDuringVfork(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		t.Skip("it needs root and SLIPWAY_TEST_NETNS")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	pod := freezer{folder: fmt.Sprint("/sys/fs/cgroup/freezer/slipway-test-", os.Getpid()), v1: true}
	if os.Mkdir(pod.folder, 0o700) != nil {
		t.Skip("this host has no freezer of cgroup v1")
	}
	loop := exec.Command(shell, "-c", `echo $$ >"$0/cgroup.procs"; while :; do /bin/true; done`, pod.folder)
	loop.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must(loop.Start())
	defer func() {
		must(pod.set(false))
		must(syscall.Kill(-loop.Process.Pid, syscall.SIGKILL))
		_ = loop.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		must(await(ctx, func() bool { return os.Remove(pod.folder) == nil }))
	}()
	folder := t.TempDir()
	for range 400 {
		var err error
		p := &pause{}
		p.folder, err = os.Open(folder)
		must(err)
		p.script, err = os.Create(folder + "/thaw")
		must(err)
		time.Sleep(3 * time.Millisecond)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		err = p.freeze(ctx, []freezer{pod})
		cancel()
		must(err)
		must(p.end())
	}
}
