// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"os"
	"testing"

	"github.com/slipway-project/slipway/test/eventually"
)

// A failed write, for example on a full disk, is retried without another change.
func TestStateWriteIsRetried(t *testing.T) {
	t.Parallel()
	home := newHome(t)
	r, err := NewStateReporter(home, nil)
	if err != nil {
		t.Fatal(err)
	}
	// A directory at the path makes the write fail, also for root.
	if err := os.Remove(home.StatePath()); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(home.Path("state.json", "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := r.SetReady(false); err == nil {
		t.Fatal("state replaced a directory")
	}
	if err := os.RemoveAll(home.StatePath()); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the state file is written", func() bool {
		var record RunState
		return ReadJSON(home.StatePath(), &record) == nil && record.Ready
	})
}
