// SPDX-License-Identifier: Apache-2.0

// Package waiter awaits work in machines in the background, so that its end triggers a reconcile at once.
package waiter

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/engine"
)

// Waiter runs background waits, at most one per machine and condition. When a wait ends, successfully or not, it
// enqueues the machine.
type Waiter struct {
	mu      sync.Mutex
	ctx     context.Context
	enqueue func(engine.Key)
	waiting map[waitKey]bool
	// ended maps finished waits of the last second to their end.
	ended map[waitKey]time.Time
}

type waitKey struct {
	machine   engine.Key
	condition string
}

// waitInterval is the minimum pause between two waits for the same condition. It avoids a tight loop if a wait fails
// at once or the machine does not show the result yet.
const waitInterval = time.Second

// New returns a Waiter that waits for nothing before Run.
func New() *Waiter {
	return &Waiter{waiting: map[waitKey]bool{}, ended: map[waitKey]time.Time{}}
}

// Run sets the context and the function that enqueues machines.
func (w *Waiter) Run(ctx context.Context, enqueue func(engine.Key)) {
	w.mu.Lock()
	w.ctx, w.enqueue = ctx, enqueue
	w.mu.Unlock()
}

// Start starts a wait unless it is in progress. Before Run it does nothing, because plans are also rechecked
// periodically.
func (w *Waiter) Start(machine engine.Key, condition string, wait func(context.Context) error) {
	key := waitKey{machine, condition}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx == nil || w.waiting[key] {
		return
	}
	w.waiting[key] = true
	maps.DeleteFunc(w.ended, func(_ waitKey, at time.Time) bool { return time.Since(at) >= waitInterval })
	_, again := w.ended[key]
	ctx, enqueue := w.ctx, w.enqueue
	go func() {
		if again {
			sleep(ctx)
		}
		// The next reconcile shows why a wait failed.
		_ = wait(ctx)
		w.mu.Lock()
		delete(w.waiting, key)
		w.ended[key] = time.Now()
		w.mu.Unlock()
		if ctx.Err() == nil {
			enqueue(machine)
		}
	}()
}

// IsWaiting reports whether a wait is in progress.
func (w *Waiter) IsWaiting(machine engine.Key, condition string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.waiting[waitKey{machine, condition}]
}

func sleep(ctx context.Context) {
	select {
	case <-time.After(waitInterval):
	case <-ctx.Done():
	}
}
