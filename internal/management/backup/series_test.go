// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestPruneDeletesOldestOfSeries(t *testing.T) {
	folder := t.TempDir()
	series, other := Series{Folder: folder, ID: NewSeriesID()}, Series{Folder: folder, ID: NewSeriesID()}
	var own []string
	for day := range 5 {
		own = append(own, series.Name(taken.AddDate(0, 0, day)))
	}
	foreign := []string{
		other.Name(taken), other.Name(taken.AddDate(0, 0, 9)), "slipway-before-upgrade.age", "notes.txt", own[0] + ".copy", "old-" + own[0],
		"slipway-" + series.ID + "-monday.age", "." + other.Name(taken) + partialFileMarker + "77", ".hidden",
	}
	part := "." + own[1] + partialFileMarker + "1234"
	for _, name := range slices.Concat(own, foreign, []string{part}) {
		if err := os.WriteFile(filepath.Join(folder, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(folder, series.Name(taken.AddDate(-1, 0, 0))), 0o700); err != nil {
		t.Fatal(err)
	}
	if removed, err := series.Prune(series.Name(taken.Add(time.Hour)), 3); err == nil || len(removed) > 0 {
		t.Errorf("newest backup is missing, but %v were deleted: %v", removed, err)
	}
	removed, err := series.Prune(own[4], 3)
	if diff := cmp.Diff(own[:2], removed); diff != "" || err != nil {
		t.Errorf("removed: %v\n%s", err, diff)
	}
	// After the clock was set back, the newest backup has the oldest name.
	if removed, err = series.Prune(own[2], 1); err != nil || !slices.Equal(removed, own[3:]) {
		t.Errorf("removed %v, %v; want %v", removed, err, own[3:])
	}
	for _, name := range foreign {
		if _, err := os.Stat(filepath.Join(folder, name)); err != nil {
			t.Errorf("%s of another series was deleted", name)
		}
	}
	if _, err := os.Stat(filepath.Join(folder, part)); err == nil {
		t.Error("partial file still exists")
	}
}
