// SPDX-License-Identifier: Apache-2.0

// Package jobs runs work that takes longer than a reconcile may wait. A plan starts a job, its end triggers a reconcile, and Observe reads
// its result. Jobs end with their process, so a plan must be able to start one again.
package jobs

import (
	"context"
	"maps"
	"sync"
	"time"
)

// retention is how long an unused result stays. It is longer than each pause between two attempts.
const retention = time.Hour

// Job is the state under a key.
type Job[State any] struct {
	State   State
	Running bool
	// Ended is zero before the first end.
	Ended time.Time

	used   time.Time
	cancel context.CancelFunc
}

// Runner runs one job at a time for each key.
type Runner[Key comparable, State any] struct {
	// Now and Go are for simulations, which replace them before the first use.
	Now func() time.Time
	Go  func(func())

	process     context.Context
	mu          sync.Mutex
	jobs        map[Key]*Job[State]
	subscribers []subscriber[Key]
	swept       time.Time
}

type subscriber[Key any] struct {
	ctx   context.Context
	ended func(Key)
}

// New returns a Runner whose jobs end with the context.
func New[Key comparable, State any](process context.Context) *Runner[Key, State] {
	return &Runner[Key, State]{Now: time.Now, Go: func(work func()) { go work() }, process: process, jobs: map[Key]*Job[State]{}}
}

// Start runs work unless a job runs, or begin returns false. The function that work returns stores the result. A canceled job leaves none.
func (r *Runner[Key, State]) Start(key Key, begin func(*Job[State]) bool, work func(context.Context) (store func(*State))) {
	var ctx context.Context
	r.Update(key, func(job *Job[State]) {
		if !job.Running && begin(job) {
			job.Running = true
			ctx, job.cancel = context.WithCancel(r.process)
		}
	})
	if ctx != nil {
		r.Go(func() { r.finish(ctx, key, work(ctx)) })
	}
}

func (r *Runner[Key, State]) finish(ctx context.Context, key Key, store func(*State)) {
	var subscribers []subscriber[Key]
	r.Update(key, func(job *Job[State]) {
		job.Running, job.Ended, subscribers = false, r.Now(), r.subscribers
		if ctx.Err() != nil {
			delete(r.jobs, key)
		} else if store != nil {
			store(&job.State)
		}
		job.cancel()
	})
	for _, s := range subscribers {
		if s.ctx.Err() == nil && r.process.Err() == nil {
			s.ended(key)
		}
	}
}

// Update changes a job under the lock, and keeps it for another hour.
func (r *Runner[Key, State]) Update(key Key, change func(*Job[State])) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.Now()
	if now.Sub(r.swept) > time.Minute {
		r.swept = now
		maps.DeleteFunc(r.jobs, func(_ Key, job *Job[State]) bool { return !job.Running && now.Sub(job.used) > retention })
	}
	if r.jobs[key] == nil {
		r.jobs[key] = &Job[State]{}
	}
	r.jobs[key].used = now
	change(r.jobs[key])
}

// Get returns a copy of a job; the zero value if there is none.
func (r *Runner[Key, State]) Get(key Key) (found Job[State]) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if job := r.jobs[key]; job != nil {
		found = *job
	}
	return found
}

// Each visits all jobs under the lock.
func (r *Runner[Key, State]) Each(visit func(Key, *Job[State])) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, job := range r.jobs {
		visit(key, job)
	}
}

// Cancel returns at once. The job counts as running until its work has returned.
func (r *Runner[Key, State]) Cancel(key Key) {
	if job := r.Get(key); job.Running {
		job.cancel()
	}
}

// Subscribe reports the end of each job until the context ends. It includes the earlier ones, because a reconcile can precede it.
func (r *Runner[Key, State]) Subscribe(ctx context.Context, ended func(Key)) {
	r.mu.Lock()
	r.subscribers = append(r.subscribers, subscriber[Key]{ctx, ended})
	r.mu.Unlock()
	var earlier []Key
	r.Each(func(key Key, job *Job[State]) {
		if !job.Running && !job.Ended.IsZero() {
			earlier = append(earlier, key)
		}
	})
	for _, key := range earlier {
		ended(key)
	}
}
