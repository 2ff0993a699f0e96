// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"testing"
	"time"
)

func TestRestartTime(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	ago := func(seconds int) time.Time { return now.Add(-time.Duration(seconds) * time.Second) }
	for name, test := range map[string]struct {
		container Container
		after     time.Duration
	}{
		"never started":             {Container{State: StateExited}, 0},
		"ran long":                  {Container{State: StateExited, Started: ago(60), Finished: ago(1)}, 0},
		"ended at once":             {Container{State: StateExited, Started: ago(3), Finished: ago(2)}, 8 * time.Second},
		"ended at once, long ago":   {Container{State: StateExited, Started: ago(63), Finished: ago(62)}, -52 * time.Second},
		"the engine's clock is off": {Container{State: StateExited, Started: ago(-3600), Finished: ago(-3601)}, 0},
		"restarting":                {Container{State: StateRestarting, Started: ago(63), Finished: ago(1)}, RestartDelay},
	} {
		if got := test.container.RestartTime(now).Sub(now); got != test.after {
			t.Errorf("%s: restart after %s, want %s", name, got, test.after)
		}
	}
}

func TestBelongsTo(t *testing.T) {
	for _, test := range []struct {
		label, uid string
		named      bool
		want       bool
	}{
		{"a", "a", false, true}, {"", "a", false, true}, {"b", "a", false, false}, {"b", "a", true, true},
	} {
		container, volume := Container{OwnerUID: test.label}, Machine{VolumeOwnerUID: test.label}
		if container.BelongsTo(test.uid, test.named) != test.want || volume.VolumeBelongsTo(test.uid, test.named) != test.want {
			t.Errorf("owner %q, object %q, referenced %t: want %t", test.label, test.uid, test.named, test.want)
		}
	}
}
