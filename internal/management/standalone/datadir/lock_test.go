// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestLockIsHeldOnce(t *testing.T) {
	home := newHome(t)
	held, err := LockForCluster(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = LockForCluster(t.Context(), home, time.Hour)
	if !errors.Is(err, ErrLocked) {
		t.Fatalf("second lock: %v", err)
	}
	for _, part := range []string{"process " + strconv.Itoa(os.Getpid()), "since", "slipway down", string(home)} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q is missing in: %v", part, err)
		}
	}
	if by, running := FindRunningCluster(home); !running || by.PID != os.Getpid() {
		t.Errorf("holder %+v, running %v", by, running)
	}
	held.Release()
	if _, running := FindRunningCluster(home); running {
		t.Error("lock has a holder after its release")
	}
	again, err := LockForCluster(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	again.Release()
}

func TestLockWithoutHolder(t *testing.T) {
	home := newHome(t)
	held, err := LockForCluster(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer held.Release()
	if err := os.Truncate(home.LockPath(), 0); err != nil {
		t.Fatal(err)
	}
	if _, err := LockForCluster(t.Context(), home, 0); !errors.Is(err, ErrLocked) {
		t.Errorf("lock without a holder in the file: %v", err)
	}
}
