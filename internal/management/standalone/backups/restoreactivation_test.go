// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"errors"
	"os"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/test/homes"
)

// The backup itself may be in the data directory, also during a repeated restore.
func TestRestoreKeepsForeignFiles(t *testing.T) {
	made := newTestBackup(t, nil)
	const aside = datadir.PreviousDataPrefix + "20261201T000000Z"
	for name, mark := range map[string]*datadir.UnfinishedRestore{"whole": nil, "moving old data": {PreviousData: aside},
		"activating new data": {PreviousData: aside, Moved: true}} {
		home := newHomeWithOldData(t)
		inside := made
		inside.path = home.Path("one.age")
		homes.Run(t, "cp", made.path, inside.path)
		if mark != nil {
			if err := errors.Join(os.Mkdir(home.Path(aside), 0o700), datadir.WriteJSON(home.Path(datadir.UnfinishedRestoreFile), mark)); err != nil {
				t.Fatal(err)
			}
		}
		options := inside.options(string(home))
		options.Replace = true
		if _, err := Restore(t.Context(), options); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if dataOwner(home) != "new" || !datadir.Exists(inside.path) {
			t.Errorf("%s: active data is %q; backup exists: %t", name, dataOwner(home), datadir.Exists(inside.path))
		}
	}
}
