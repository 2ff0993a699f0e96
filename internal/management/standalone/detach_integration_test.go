// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/programs"
)

func TestKillDetachedProcess(t *testing.T) {
	t.Parallel()
	dir := withEtcd(t)
	home := t.TempDir()
	arguments := []string{asProcess, "run", home}
	var phases []string
	progress := func(phase string, done bool, _ string) {
		if done {
			phases = append(phases, phase)
		}
	}
	state, err := Detach(t.Context(), Options{Home: home, Progress: progress}, arguments)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := Down(context.Background(), home); err != nil {
			t.Error(err)
		}
	})
	if !state.Ready || !state.Detached || len(phases) != 6 {
		t.Fatalf("Detach: %+v, phases %v", state, phases)
	}
	healthyStatus(t, home)
	if _, err := Detach(t.Context(), Options{Home: home}, arguments); !errors.Is(err, datadir.ErrLocked) {
		t.Errorf("second Detach: %v", err)
	}
	killed, _ := datadir.FindRunningCluster(datadir.Dir(home))
	if err := killed.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	// The lock and the ports may still be in use. A start has dealt with them when it reaches the API server.
	if err := startWithoutAPIServer(t, datadir.Dir(home), dir); err != nil {
		t.Fatalf("start after SIGKILL: %v", err)
	}
	again, err := Detach(t.Context(), Options{Home: home}, arguments)
	if err != nil {
		t.Fatal(err)
	}
	if again.ManagementClusterID != state.ManagementClusterID || again.URL != state.URL {
		t.Errorf("after SIGKILL: ID %s, want %s; URL %s, want %s", again.ManagementClusterID, state.ManagementClusterID, again.URL, state.URL)
	}
	// The kernel kills the child processes when their parent ends.
	killed, _ = datadir.FindRunningCluster(datadir.Dir(home))
	if err := killed.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the child processes end with their parent", func() bool {
		left, err := supervisor.FindLeftovers(datadir.Dir(home))
		return err == nil && len(left) == 0 && !killed.IsAlive()
	})
	if state, err := Status(t.Context(), home); err != nil || state.Running || !strings.Contains(state.Message, "without a clean stop") {
		t.Errorf("status after SIGKILL: %+v %v", state, err)
	}
	if _, err := Detach(t.Context(), Options{Home: home}, arguments); err != nil {
		t.Fatal(err)
	}
	stopped, err := Down(t.Context(), home)
	if err != nil || !stopped.Running || stopped.Killed || len(stopped.Leftovers) != 0 {
		t.Errorf("down: %+v %v", stopped, err)
	}
	if stopped, err := Down(t.Context(), home); err != nil || stopped.Running {
		t.Errorf("Down of a stopped cluster: %+v %v", stopped, err)
	}
}

// Ctrl-C during a detached start stops all processes.
func TestCanceledDetach(t *testing.T) {
	t.Parallel()
	programs.Binaries(t)
	home := t.TempDir()
	arguments := []string{asProcess, "run", home}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := Detach(ctx, Options{Home: home, Progress: func(phase string, done bool, _ string) {
		if phase == PhaseAPIServer && !done {
			cancel()
		}
	}}, arguments)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("canceled Detach: %v", err)
	}
	if by, running := datadir.FindRunningCluster(datadir.Dir(home)); running {
		t.Errorf("process %d still runs", by.PID)
	}
	if left, err := supervisor.FindLeftovers(datadir.Dir(home)); err != nil || len(left) != 0 {
		t.Errorf("left: %v %v", left, err)
	}
}
