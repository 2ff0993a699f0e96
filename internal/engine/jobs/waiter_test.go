// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// The first end of a wait is reported at once. Waits that end immediately are repeated only after a pause.
func TestWaiterInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		began, key := time.Now(), types.NamespacedName{Namespace: "default", Name: "m"}
		var first time.Duration
		var waits atomic.Int32
		waiter := &Waiter{}
		waiter.Run(ctx, func(key types.NamespacedName) {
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
