// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// germanSystemd runs a unit to its end. As with systemd, it gets the system's locale and none of the caller's variables.
const germanSystemd = `#!/bin/sh
for word; do case $word in --setenv=*) added="$added ${word#*=}"; shift ;; --*) shift ;; *) break ;; esac; done
exec env -i PATH="$PATH" LANG=de_DE.UTF-8 LC_NUMERIC=de_DE.UTF-8 $added "$@"
`

// In German, flock refuses the decimal point of its timeout, and the unit would thaw at once. TestHost of test/vm has the real programs.
func TestUnitsIgnoreTheLocaleOfTheSystem(t *testing.T) {
	s := &session{root: t.TempDir()}
	if err := errors.Join(os.Mkdir(s.root+"/bin", 0o700), os.WriteFile(s.root+"/bin/systemd-run", []byte(germanSystemd), 0o700)); err != nil {
		t.Fatal(err)
	}
	if err := s.detach("thaw", shell, "-c", `numbers=${LC_ALL:-$LC_NUMERIC}; echo "it reads numbers as in $numbers" >&2; [ "$numbers" = C ]`); err != nil {
		t.Error(err)
	}
}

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
