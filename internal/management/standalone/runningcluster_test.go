// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/homes"
)

// The process of a deleted directory would restart its child processes in a new directory at the same
// path.
func TestDirectoryDeletedWhileClusterRuns(t *testing.T) {
	home := homes.New(t)
	homes.Run(t, "touch", home.LockPath())
	holder := exec.Command("sh", "-c", `exec sleep 100 9>>"$0"`, home.LockPath())
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- holder.Wait() }()
	t.Cleanup(func() { _ = holder.Process.Kill() })
	eventually.True(t, "the lock file is open", func() bool { return identityOf(t, holder.Process.Pid).HasOpen(home.LockPath()) })
	if err := os.RemoveAll(string(home)); err != nil {
		t.Fatal(err)
	}

	made := newTestBackup(t, nil)
	for name, use := range map[string]func() error{
		"start":   func() error { _, err := Start(t.Context(), Options{Home: string(home)}); return err },
		"detach":  func() error { _, err := Detach(t.Context(), Options{Home: string(home)}, nil); return err },
		"restore": func() error { _, err := backups.Restore(t.Context(), made.options(string(home))); return err },
	} {
		if err := use(); err == nil || !strings.Contains(err.Error(), "slipway down --home "+string(home)) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if state, err := Status(t.Context(), string(home)); err != nil || !strings.Contains(state.Message, "slipway down --home") {
		t.Errorf("status: %+v, %v", state, err)
	}

	if stopped, err := Down(t.Context(), string(home)); err != nil || !stopped.Running || stopped.PID != holder.Process.Pid {
		t.Errorf("down: %+v, %v", stopped, err)
	}
	<-ended
	if _, err := backups.Restore(t.Context(), made.options(string(home))); err != nil {
		t.Errorf("restore after Down: %v", err)
	}
}

func identityOf(t *testing.T, pid int) process.Identity {
	t.Helper()
	id, err := process.Identify(pid)
	if err != nil {
		t.Fatal(err)
	}
	return id
}
