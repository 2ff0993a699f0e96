// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLockIsHeldOnce(t *testing.T) {
	home := newHome(t)
	held, err := lockForCluster(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = lockForCluster(t.Context(), home, time.Hour)
	if !errors.Is(err, ErrLocked) {
		t.Fatalf("second lock: %v", err)
	}
	for _, part := range []string{"process " + strconv.Itoa(os.Getpid()), "since", "slipway down", string(home)} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q is missing in: %v", part, err)
		}
	}
	if by, running := findRunningCluster(home); !running || by.PID != os.Getpid() {
		t.Errorf("holder %+v, running %v", by, running)
	}
	held.release()
	if _, running := findRunningCluster(home); running {
		t.Error("lock has a holder after its release")
	}
	again, err := lockForCluster(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	again.release()
}

// Down also locks the directory, but does not run the cluster.
func TestAcquiredLockHasNoHolder(t *testing.T) {
	synctest.Test(t, testAcquiredLockHasNoHolder) // it waits for the lock
}

func testAcquiredLockHasNoHolder(t *testing.T) {
	home := newHome(t)
	held, err := acquireLock(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer held.release()
	if by, running := findRunningCluster(home); running {
		t.Errorf("process %d is reported as the running cluster", by.PID)
	}
	if stopped, err := Down(t.Context(), string(home)); err != nil || stopped.Running {
		t.Errorf("Down during the lock: %+v %v", stopped, err)
	}
	if _, err := lockForCluster(t.Context(), home, 0); !errors.Is(err, ErrLocked) {
		t.Errorf("start during the lock: %v", err)
	}
}

func TestLockWithoutHolder(t *testing.T) {
	home := newHome(t)
	held, err := lockForCluster(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer held.release()
	if err := os.Truncate(home.lockPath(), 0); err != nil {
		t.Fatal(err)
	}
	if _, err := lockForCluster(t.Context(), home, 0); !errors.Is(err, ErrLocked) {
		t.Errorf("lock without a holder in the file: %v", err)
	}
}
