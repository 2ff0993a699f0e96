// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/process"
)

// systemd would restart a service after SIGKILL, so that signal is only the last resort.
func TestTerminateHangingProcess(t *testing.T) {
	for ignored, want := range map[string]syscall.Signal{"TERM": syscall.SIGHUP, "TERM HUP": syscall.SIGKILL} {
		// env restores SIGHUP for tests that run under nohup.
		command := exec.Command("env", "--default-signal", "sh", "-c", "trap '' "+ignored+"; echo; exec sleep 60")
		output, err := command.StdoutPipe()
		if err == nil {
			err = command.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, err := output.Read(make([]byte, 1)); err != nil {
			t.Skipf("env has no --default-signal: %v", command.Wait())
		}
		id, err := process.Identify(command.Process.Pid)
		if err != nil {
			t.Fatal(err)
		}
		killed, err := terminateProcess(t.Context(), id, 50*time.Millisecond)
		_ = command.Wait()
		if got := command.ProcessState.Sys().(syscall.WaitStatus).Signal(); !killed || err != nil || got != want {
			t.Errorf("a process that ignores %s ended by %v, want %v: %t, %v", ignored, got, want, killed, err)
		}
	}
}
