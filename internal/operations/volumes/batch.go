// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const (
	// parallel is the number of parts of a batch that copy data at a time.
	parallel = 3
	// turn is how long a part keeps its place without copying. It may wait for a lock, or for Pods that need the claims of later parts.
	turn = 10 * time.Second
)

// part is the work of a batch on one claim, or on a group.
type part struct {
	name  string
	bytes int64
	// after has the indexes of earlier parts, whose data must be in place first.
	after []int
	run   func(context.Context, Tasks) (summaries []string, _ error)
}

// batch runs parts, and reports them as one task.
type batch struct {
	tasks Tasks
	title string
	parts []part
	done  func(summary string)

	places chan struct{}
	// placed has a channel for each part, which is closed when that has its data in place, or has ended.
	placed []chan struct{}

	mu     sync.Mutex
	ended  int
	copied []int64
}

// runAll returns the failures of all parts. It calls done and Report from one goroutine at a time.
func (t Tasks) runAll(ctx context.Context, title string, parts []part, done func(summary string)) error {
	b := &batch{tasks: t, title: title, parts: parts, done: done, places: make(chan struct{}, parallel), copied: make([]int64, len(parts))}
	for range parts {
		b.placed = append(b.placed, make(chan struct{}))
	}
	var running sync.WaitGroup
	failures := make([]error, len(parts))
	for i := range parts {
		running.Go(func() {
			if err := b.run(ctx, i); err != nil && ctx.Err() == nil {
				failures[i] = fmt.Errorf("%s: %w", parts[i].name, err)
			}
		})
	}
	running.Wait()
	if ctx.Err() != nil {
		failures = append(failures, errors.New("interrupted; the tasks that have begun continue"))
	}
	return errors.Join(failures...)
}

// withRepetition completes the error of a batch that can be repeated.
func withRepetition(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w, and the same command does the rest", err)
	}
	return err
}

func (b *batch) run(ctx context.Context, i int) error {
	place := sync.OnceFunc(func() { close(b.placed[i]) })
	defer place()
	for _, earlier := range b.parts[i].after {
		<-b.placed[earlier]
	}
	select {
	case b.places <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	leave := sync.OnceFunc(func() { <-b.places })
	defer leave()
	tasks, busy, warned := b.tasks, time.Now(), ""
	tasks.interval, tasks.Report = time.Second, func(status storagev1.VolumeTaskStatus) {
		switch step := volumetasks.Step(status.Step); {
		case step == volumetasks.Copying:
			busy = time.Now()
		case step == volumetasks.Starting || step == volumetasks.Cleaning:
			place()
			leave()
		case time.Since(busy) > turn:
			leave()
		}
		b.report(i, status.BytesDone, 0)
		if status.Blocked {
			b.pass(storagev1.VolumeTaskStatus{Blocked: true, Message: b.parts[i].name + ": " + status.Message})
		}
		if status.Warning != "" && status.Warning != warned {
			warned = status.Warning
			b.pass(storagev1.VolumeTaskStatus{Warning: b.parts[i].name + ": " + status.Warning})
		}
	}
	summaries, err := b.parts[i].run(ctx, tasks)
	b.report(i, b.parts[i].bytes, 1, summaries...)
	return err
}

// pass reports the cause or the warning of one part, beside the progress of all.
func (b *batch) pass(status storagev1.VolumeTaskStatus) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.tasks.Report != nil {
		status.Step = b.title
		b.tasks.Report(status)
	}
}

func (b *batch) report(i int, copied int64, ended int, summaries ...string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, summary := range summaries {
		b.done(summary)
	}
	b.copied[i], b.ended = min(max(b.copied[i], copied), b.parts[i].bytes), b.ended+ended
	status := storagev1.VolumeTaskStatus{Step: b.title, Message: fmt.Sprintf("%d of %d have ended", b.ended, len(b.parts))}
	for i := range b.parts {
		status.Bytes, status.BytesDone = status.Bytes+b.parts[i].bytes, status.BytesDone+b.copied[i]
	}
	if b.tasks.Report != nil {
		b.tasks.Report(status)
	}
}
