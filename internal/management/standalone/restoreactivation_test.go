// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"errors"
	"os"
	"testing"
)

// The backup itself may be in the data directory, also during a repeated restore.
func TestRestoreKeepsForeignFiles(t *testing.T) {
	made := newTestBackup(t, nil)
	const aside = previousDataPrefix + "20261201T000000Z"
	for name, mark := range map[string]*unfinishedRestore{"whole": nil, "moving old data": {PreviousData: aside}, "activating new data": {PreviousData: aside, Moved: true}} {
		home := newHomeWithOldData(t)
		inside := made
		inside.path = home.path("one.age")
		run(t, "cp", made.path, inside.path)
		if mark != nil {
			if err := errors.Join(os.Mkdir(home.path(aside), 0o700), writeJSON(home.path(unfinishedRestoreFile), mark)); err != nil {
				t.Fatal(err)
			}
		}
		options := inside.options(string(home))
		options.Replace = true
		if _, err := Restore(t.Context(), options); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if dataOwner(home) != "new" || !exists(inside.path) {
			t.Errorf("%s: active data is %q; backup exists: %t", name, dataOwner(home), exists(inside.path))
		}
	}
}
