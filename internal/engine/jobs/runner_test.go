// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestResultsCancellationAndExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New[string, int](t.Context())
		for _, key := range []string{"ends", "ends", "canceled"} {
			r.Start(key, func(*Job[int]) bool { return true }, func(context.Context) func(*int) {
				time.Sleep(time.Second)
				return func(runs *int) { *runs++ }
			})
		}
		if r.Cancel("canceled"); !r.Get("canceled").Running {
			t.Error("a second job could start beside the canceled one")
		}
		time.Sleep(time.Minute)
		var ended []string
		r.Subscribe(t.Context(), func(key string) { ended = append(ended, key) })
		if !slices.Equal(ended, []string{"ends"}) || r.Get("ends").State != 1 || r.Get("canceled").State != 0 {
			t.Errorf("%q have ended, with %+v and %+v", ended, r.Get("ends"), r.Get("canceled"))
		}
		time.Sleep(retention)
		if r.Update("other", func(*Job[int]) {}); r.Get("ends").State != 0 {
			t.Error("an unused result stays")
		}
	})
}
