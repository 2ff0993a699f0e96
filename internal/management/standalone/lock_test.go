// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/test/homes"
)

// Down also locks the directory, but does not run the cluster.
func TestAcquiredLockHasNoHolder(t *testing.T) {
	synctest.Test(t, testAcquiredLockHasNoHolder) // it waits for the lock
}

func testAcquiredLockHasNoHolder(t *testing.T) {
	home := homes.New(t)
	held, err := datadir.AcquireLock(t.Context(), home, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer held.Release()
	if by, running := datadir.FindRunningCluster(home); running {
		t.Errorf("process %d is reported as the running cluster", by.PID)
	}
	if stopped, err := Down(t.Context(), string(home)); err != nil || stopped.Running {
		t.Errorf("Down during the lock: %+v %v", stopped, err)
	}
	if _, err := datadir.LockForCluster(t.Context(), home, 0); !errors.Is(err, datadir.ErrLocked) {
		t.Errorf("start during the lock: %v", err)
	}
}
