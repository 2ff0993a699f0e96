// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// Waiter awaits work in machines, so that its end triggers a reconcile at once. That reconcile also shows why a wait has failed.
type Waiter struct {
	runner atomic.Pointer[Runner[wait, struct{}]]
}

type wait struct {
	machine   types.NamespacedName
	condition string
}

// Run sets the context and the function that enqueues machines. Earlier waits are dropped, because plans are also rechecked periodically.
func (w *Waiter) Run(ctx context.Context, enqueue func(types.NamespacedName)) {
	runner := New[wait, struct{}](ctx)
	runner.Subscribe(ctx, func(key wait) { enqueue(key.machine) })
	w.runner.Store(runner)
}

// Start begins a second after the last wait for the condition at the earliest, in case that one has failed at once.
func (w *Waiter) Start(machine types.NamespacedName, condition string, await func(context.Context) error) {
	if runner, key := w.runner.Load(), (wait{machine, condition}); runner != nil {
		runner.Start(key, func(*Job[struct{}]) bool { return true }, func(ctx context.Context) func(*struct{}) {
			select {
			case <-time.After(time.Second - time.Since(runner.Get(key).Ended)):
				_ = await(ctx)
			case <-ctx.Done():
			}
			return nil
		})
	}
}

// IsWaiting reports whether a wait is in progress.
func (w *Waiter) IsWaiting(machine types.NamespacedName, condition string) bool {
	runner := w.runner.Load()
	return runner != nil && runner.Get(wait{machine, condition}).Running
}
