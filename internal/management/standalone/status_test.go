// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/test/homes"
)

func TestStatusAndDownWithoutDirectory(t *testing.T) {
	home := filepath.Join(t.TempDir(), "none")
	state, err := Status(t.Context(), home)
	if err != nil || state.Running || !strings.Contains(state.Message, "slipway up") {
		t.Errorf("status: %+v %v", state, err)
	}
	if stopped, err := Down(t.Context(), home); err != nil || stopped.Running {
		t.Errorf("down: %+v %v", stopped, err)
	}
	if _, err := os.Stat(home); err == nil {
		t.Error("Status or Down created the data directory")
	}
}

// The external resources of a stopped cluster have its ID.
func TestStatusHasIDOfStoppedCluster(t *testing.T) {
	home := homes.New(t)
	if err := home.WriteSettings(datadir.Settings{ManagementClusterID: "an-id"}); err != nil {
		t.Fatal(err)
	}
	if state, err := Status(t.Context(), string(home)); err != nil || state.Running || state.ManagementClusterID != "an-id" {
		t.Errorf("status: %+v %v", state, err)
	}
}

func TestStatusAfterInterruptedRestore(t *testing.T) {
	home := homes.New(t)
	expect := func(parts ...string) {
		t.Helper()
		state, err := Status(t.Context(), string(home))
		stopped, downErr := Down(t.Context(), string(home))
		for _, part := range parts {
			if err != nil || downErr != nil || !strings.Contains(state.Message, part) || !strings.Contains(stopped.Note, part) {
				t.Errorf("%q is missing: status: %q, %v; down: %q, %v", part, state.Message, err, stopped.Note, downErr)
			}
		}
	}
	if err := errors.Join(os.Mkdir(home.Path(datadir.StagingFolder), 0o700), os.Mkdir(home.Path("etcd", "member"), 0o700)); err != nil {
		t.Fatal(err)
	}
	expect("interrupted before it changed the data", "slipway restore FILE --key KEY-FILE --replace", "slipway up")
	if err := home.MovePreviousData(datadir.UnfinishedRestore{PreviousData: datadir.PreviousDataPrefix + "1"}); err != nil {
		t.Fatal(err)
	}
	expect("was interrupted (the previous data is in", "slipway restore FILE --key KEY-FILE --replace")
	lock, err := datadir.AcquireLock(t.Context(), home, datadir.LockTimeout)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Release()
	expect("is in progress")
	if err := datadir.CheckHome(string(home), false); err == nil || !strings.Contains(err.Error(), "is in progress") {
		t.Errorf("a start during a restore: %v", err)
	}
}
