// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestKillDetachedProcess(t *testing.T) {
	dir := binaries(t)
	home := t.TempDir()
	t.Setenv(parentVariable, "run")
	t.Setenv(parentHomeVariable, home)
	var phases []string
	progress := func(phase string, done bool, _ string) {
		if done {
			phases = append(phases, phase)
		}
	}
	state, err := Detach(t.Context(), Options{Home: home, Progress: progress}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := Down(context.Background(), home); err != nil {
			t.Error(err)
		}
	})
	if !state.Ready || !state.Detached || !state.Healthy || len(phases) != 6 {
		t.Fatalf("Detach: %+v, phases %v", state, phases)
	}
	if _, err := Detach(t.Context(), Options{Home: home}, nil); !errors.Is(err, ErrLocked) {
		t.Errorf("second Detach: %v", err)
	}
	t.Setenv(parentVariable, "")
	killed, _ := findRunningCluster(dataDir(home))
	if err := killed.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	// The child processes may still be ending.
	m, err := Start(t.Context(), Options{Home: home, BinariesDir: dir})
	if err != nil {
		t.Fatalf("start after SIGKILL: %v", err)
	}
	if m.ID() != state.ManagementClusterID || m.URL() != state.URL {
		t.Errorf("after SIGKILL: ID %s, want %s; URL %s, want %s", m.ID(), state.ManagementClusterID, m.URL(), state.URL)
	}
	if err := m.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}

	t.Setenv(parentVariable, "run")
	if _, err := Detach(t.Context(), Options{Home: home}, nil); err != nil {
		t.Fatal(err)
	}
	// The kernel kills the child processes when their parent ends.
	killed, _ = findRunningCluster(dataDir(home))
	if err := killed.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	eventually(t, 10*time.Second, "the child processes end with their parent", func() bool {
		left, err := findLeftovers(dataDir(home))
		return err == nil && len(left) == 0 && !killed.IsAlive()
	})
	if state, err := Status(t.Context(), home); err != nil || state.Running || !strings.Contains(state.Message, "without a clean stop") {
		t.Errorf("status after SIGKILL: %+v %v", state, err)
	}
	if _, err := Detach(t.Context(), Options{Home: home}, nil); err != nil {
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
	binaries(t)
	home := t.TempDir()
	t.Setenv(parentVariable, "run")
	t.Setenv(parentHomeVariable, home)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := Detach(ctx, Options{Home: home, Progress: func(phase string, done bool, _ string) {
		if phase == PhaseAPIServer && !done {
			cancel()
		}
	}}, nil)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("canceled Detach: %v", err)
	}
	if by, running := findRunningCluster(dataDir(home)); running {
		t.Errorf("process %d still runs", by.PID)
	}
	if left, err := findLeftovers(dataDir(home)); err != nil || len(left) != 0 {
		t.Errorf("left: %v %v", left, err)
	}
}
