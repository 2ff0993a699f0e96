// SPDX-License-Identifier: Apache-2.0

// Package slots limits concurrent work so that one namespace cannot take all capacity.
package slots

import (
	"context"
	"sync"
)

// Pool has a fixed number of slots. A namespace gets half of them, rounded up.
type Pool struct {
	size  int
	mu    sync.Mutex
	total int
	used  map[string]int
	// freed is closed and replaced when a slot becomes free.
	freed chan struct{}
}

// New returns a pool of free slots.
func New(size int) *Pool {
	return &Pool{size: size, used: map[string]int{}, freed: make(chan struct{})}
}

// Take waits for a slot. The result frees it, and may be called more than once.
func (p *Pool) Take(ctx context.Context, namespace string) (func(), error) {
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

func (p *Pool) free(namespace string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total--
	if p.used[namespace]--; p.used[namespace] == 0 {
		delete(p.used, namespace)
	}
	close(p.freed)
	p.freed = make(chan struct{})
}
