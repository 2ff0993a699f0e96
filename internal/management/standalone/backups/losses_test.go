// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"fmt"
	"regexp"
	"testing"
	"time"
)

func TestLossesOfANewSchedule(t *testing.T) {
	settings := func(folder string, every time.Duration, keep int, keys ...string) Settings {
		return Settings{Recipients: keys, Schedule: &Schedule{Folder: folder, Every: Duration(every), Keep: keep}}
	}
	state := State{Settings: settings("/a", time.Hour, 14, "k"), Result: Result{Kept: 10}}
	for want, next := range map[string]Settings{
		`^\[\] false$`: settings("/a", time.Minute, 20, "other", "k"),
		`from 14 to 7 .* the oldest 4 of the 10 in /a\.\] true$`:     settings("/a", time.Hour, 7, "k"),
		`from 14 to 11 \(--keep\)\.\] false$`:                        settings("/a", time.Hour, 11, "k"),
		`from 14 to 7 \(--keep\)\. No more backups go to /a.* false`: settings("/b", time.Hour, 7, "k"),
		`grows from 1h.* to 24h.*the key of k\..* false`:             settings("/a", 24*time.Hour, 14, "other"),
	} {
		if got := fmt.Sprint(state.Losses(next)); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
