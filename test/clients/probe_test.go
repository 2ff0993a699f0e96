// SPDX-License-Identifier: Apache-2.0

package clients

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestProbeCountsFailures(t *testing.T) {
	var number atomic.Int32
	enough, blocked := make(chan struct{}), make(chan struct{})
	probe := StartProbe(t.Context(), time.Millisecond, Timeout, func(context.Context) error {
		switch number.Add(1) {
		case 2: // does not delay later requests
			<-blocked
		case 3, 4:
			return errors.New("refused")
		case 20:
			close(enough)
		}
		return nil
	})
	<-enough
	close(blocked)
	got := probe.Stop()
	if got.Requests < 20 || len(got.Failures) != 2 || got.Timeouts != 0 || got.LongestGap <= 0 || !strings.HasSuffix(got.Failures[0], "refused") {
		t.Errorf("got %+v", got)
	}
}

func TestProbeCountsTimeouts(t *testing.T) {
	sent := make(chan struct{}, 1000)
	probe := StartProbe(t.Context(), 100*time.Millisecond, Timeout, func(ctx context.Context) error {
		sent <- struct{}{}
		<-ctx.Done()
		return ctx.Err()
	})
	<-sent
	if got := probe.Stop(); got.Requests == 0 || got.Timeouts != got.Requests || len(got.Failures) != got.Requests {
		t.Errorf("got %+v", got)
	}
}

// Only a successful answer or the end of the probe ends a gap.
func TestLongestGap(t *testing.T) {
	probe := &Probe{stop: func() {}, stopped: make(chan struct{}), lastAnswer: time.Now().Add(-time.Hour)}
	close(probe.stopped)
	probe.record(0, errors.New("refused"), false)
	probe.record(0, nil, false)
	if probe.result.LongestGap < time.Hour || time.Since(probe.lastAnswer) > time.Minute {
		t.Errorf("after an answer: longest gap %s, last answer at %s", probe.result.LongestGap, probe.lastAnswer)
	}
	probe.lastAnswer = time.Now().Add(-2 * time.Hour)
	if got := probe.Stop(); got.LongestGap < 2*time.Hour || len(got.LongGaps) != 2 {
		t.Errorf("after the end: longest gap %s, long ones %q", got.LongestGap, got.LongGaps)
	}
}

func TestAddResults(t *testing.T) {
	sum := Result{Requests: 1, LongestGap: 3, LongGaps: []string{"y"}}.Add(Result{Requests: 2, Failures: []string{"x"}, Timeouts: 1, LongestGap: 2})
	if sum.Requests != 3 || len(sum.Failures) != 1 || sum.Timeouts != 1 || sum.LongestGap != 3 || len(sum.LongGaps) != 1 {
		t.Errorf("the sum is %+v", sum)
	}
}
