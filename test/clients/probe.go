// SPDX-License-Identifier: Apache-2.0

package clients

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	// Timeout is the time after which a request fails in the benchmarks.
	Timeout = 2 * time.Second
	longGap = 400 * time.Millisecond
)

// Probe sends requests at a fixed interval. Like many clients together, it does not wait for one answer before it sends
// the next request.
type Probe struct {
	stop    context.CancelFunc
	stopped chan struct{}

	mu         sync.Mutex
	result     Result
	lastAnswer time.Time
}

// Result summarizes the requests of a Probe.
type Result struct {
	Requests int
	// Failures are the errors with their times since the start.
	Failures []string
	// Timeouts is the number of Failures without an answer within the timeout.
	Timeouts int
	// LongestGap is the longest time between two successful answers.
	LongestGap time.Duration
	// LongGaps are the lengths and ends of all long ones, to compare with the logs of machines.
	LongGaps []string
}

// Add returns the summary of both results.
func (r Result) Add(other Result) Result {
	return Result{
		Requests: r.Requests + other.Requests, Timeouts: r.Timeouts + other.Timeouts,
		Failures: slices.Concat(r.Failures, other.Failures), LongestGap: max(r.LongestGap, other.LongestGap), LongGaps: slices.Concat(r.LongGaps, other.LongGaps),
	}
}

// StartProbe sends requests until Stop is called or the context ends.
func StartProbe(ctx context.Context, interval, timeout time.Duration, send func(context.Context) error) *Probe {
	ctx, stop := context.WithCancel(ctx)
	start := time.Now()
	p := &Probe{stop: stop, stopped: make(chan struct{}), lastAnswer: start}
	go func() {
		defer close(p.stopped)
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		var open sync.WaitGroup
		defer open.Wait()
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			sent := time.Since(start)
			open.Go(func() {
				// Stop does not cancel open requests: they would count as failures.
				ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
				defer cancel()
				err := send(ctx)
				p.record(sent, err, err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded))
			})
		}
	}()
	return p
}

func (p *Probe) record(sent time.Duration, err error, timeout bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.result.Requests++
	if err != nil {
		p.result.Failures = append(p.result.Failures, fmt.Sprintf("after %.1f s: %v", sent.Seconds(), err))
		if timeout {
			p.result.Timeouts++
		}
		return
	}
	p.endGap(time.Now())
}

func (p *Probe) endGap(now time.Time) {
	gap := now.Sub(p.lastAnswer)
	if p.result.LongestGap = max(p.result.LongestGap, gap); gap > longGap {
		p.result.LongGaps = append(p.result.LongGaps, fmt.Sprintf("%.2f s until %s", gap.Seconds(), now.UTC().Format("15:04:05.00")))
	}
	p.lastAnswer = now
}

// Stop ends the requests, waits for the open ones, and returns the summary.
func (p *Probe) Stop() Result {
	p.stop()
	<-p.stopped
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endGap(time.Now())
	return p.result
}
