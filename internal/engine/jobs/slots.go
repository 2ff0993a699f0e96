// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"sync"
)

// Slots limits concurrent work to a number of slots. A namespace gets half of them, rounded up.
type Slots struct {
	size  int
	mu    sync.Mutex
	total int
	used  map[string]int
	// freed is closed and replaced when a slot becomes free.
	freed chan struct{}
}

// NewSlots returns a pool of free slots.
func NewSlots(size int) *Slots {
	return &Slots{size: size, used: map[string]int{}, freed: make(chan struct{})}
}

// Take waits for a slot. The result frees it, and may be called more than once.
func (p *Slots) Take(ctx context.Context, namespace string) (func(), error) {
	for {
		p.mu.Lock()
		if p.total < p.size && 2*p.used[namespace] < p.size {
			p.total++
			p.used[namespace]++
			p.mu.Unlock()
			return sync.OnceFunc(func() { p.free(namespace) }), nil
		}
		freed := p.freed
		p.mu.Unlock()
		select {
		case <-freed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (p *Slots) free(namespace string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total--
	p.used[namespace]--
	if p.used[namespace] == 0 {
		delete(p.used, namespace)
	}
	close(p.freed)
	p.freed = make(chan struct{})
}
