// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/management/backup"
)

// The newest backup may be damaged if its database was not checked.
func TestUncheckedBackupDeletesNone(t *testing.T) {
	series := backup.Series{Folder: t.TempDir(), ID: backup.NewSeriesID()}
	first := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	var newest string
	for day := range 4 {
		newest = series.Path(first.AddDate(0, 0, day))
		if err := os.WriteFile(newest, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	state := State{Settings: Settings{Schedule: &Schedule{Keep: 2}}}
	if err := state.prune(series, newest, false); err != nil || state.Result.Kept != 4 || state.Result.Warning == "" {
		t.Errorf("without a check: %+v, %v", state.Result, err)
	}
	if err := state.prune(series, newest, true); err != nil || state.Result.Kept != 2 {
		t.Errorf("checked: %+v, %v", state.Result, err)
	}
}

func TestLastBackupWithTheKeysOfEachClusterStays(t *testing.T) {
	series := backup.Series{Folder: t.TempDir(), ID: backup.NewSeriesID()}
	state, days := State{Settings: Settings{Schedule: &Schedule{Keep: 1}}}, map[string]int{}
	for day, c := range []struct {
		lacking       string
		early, forget bool
		want          []int
	}{
		{want: []int{0}},
		{lacking: "a", want: []int{0, 1}},
		{lacking: "a", early: true, want: []int{0, 1, 2}},
		{lacking: "a b", want: []int{0, 2, 3}},
		{lacking: "a b", want: []int{0, 2, 4}},
		{lacking: "b", want: []int{2, 5}},
		{lacking: "b", forget: true, want: []int{2, 5, 6}}, // as after a new schedule
		{lacking: "b", want: []int{2, 5, 7}},
		{want: []int{8}},
		{lacking: "a/ssh", want: []int{8, 9}},
		{lacking: "a/ssh", want: []int{8, 10}},
		{lacking: "a/ssh/ca", want: []int{8, 10, 11}},
		{lacking: "a/ssh/ca", want: []int{8, 10, 12}},
	} {
		now := time.Date(2026, 1, 1+day, 3, 0, 0, 0, time.UTC)
		path, regularAt := series.Path(now), time.Time{}
		if c.early {
			path, regularAt = series.EarlyPath(now), now
		}
		if c.forget {
			state.Result = Result{}
		}
		earlier, err := series.ListAll()
		if err := errors.Join(err, os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		var missing []MissingKeys
		for cluster := range strings.FieldsSeq(c.lacking) {
			names := strings.Split(cluster, "/")
			missing = append(missing, MissingKeys{Cluster: names[0], Secrets: names[1:]})
		}
		days[filepath.Base(path)] = day
		state.Result = Result{Last: path, RegularAt: regularAt, KeysChecked: true, MissingKeys: state.Result.withLastComplete(missing, earlier)}
		if err := state.prune(series, path, true); err != nil {
			t.Fatal(err)
		}
		names, _ := series.ListAll()
		var got []int
		for _, name := range names {
			got = append(got, days[name])
		}
		if !slices.Equal(got, c.want) {
			t.Fatalf("on day %d the folder has the backups of the days %v, want %v", day, got, c.want)
		}
	}
}
