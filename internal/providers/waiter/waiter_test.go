// SPDX-License-Identifier: Apache-2.0

package waiter

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-project/slipway/internal/engine"
)

// The first end of a wait is reported at once. Waits that end immediately are repeated only after a pause.
func TestWaiterInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		began, key := time.Now(), engine.Key{Namespace: "default", Name: "m"}
		var first time.Duration
		var waits atomic.Int32
		waiter := New()
		waiter.Run(ctx, func(key engine.Key) {
			if waits.Load() == 1 {
				first = time.Since(began)
			}
			waiter.Start(key, "boot", func(context.Context) error { waits.Add(1); return nil })
		})
		waiter.Start(key, "boot", func(context.Context) error { waits.Add(1); return nil })
		time.Sleep(10*time.Second + time.Millisecond)
		synctest.Wait()
		if first != 0 || waits.Load() != 11 {
			t.Errorf("the first wait was reported after %s, and there were %d waits in 10 s", first, waits.Load())
		}
		cancel()
		synctest.Wait()
	})
}
