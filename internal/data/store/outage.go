// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"errors"
	"fmt"
	"time"
)

var (
	// ErrPassing marks a failure that may end by itself, such as a reset connection or an overloaded server.
	ErrPassing = errors.New("a passing failure")
	// ErrFull marks the refusal of a store without room.
	ErrFull = errors.New("the store is full")
)

// marked keeps the text of its error.
type marked struct {
	error
	mark error
}

func (m marked) Unwrap() []error { return []error{m.error, m.mark} }

type outageKey struct{}

// Outlast returns a context with which the calls of a Dir are repeated, until their passing failures have lasted for some time.
func Outlast(ctx context.Context, outage time.Duration) context.Context {
	return context.WithValue(ctx, outageKey{}, outage)
}

// Outage is a row of failures. The zero value is none.
type Outage struct{ since time.Time }

// Check returns nil for a failure after which another try is due, and otherwise the error to report.
func (o *Outage) Check(ctx context.Context, err error) error {
	limit, _ := ctx.Value(outageKey{}).(time.Duration)
	if limit == 0 || ctx.Err() != nil || !errors.Is(err, ErrPassing) {
		return err
	}
	if o.since.IsZero() {
		o.since = time.Now()
	}
	if time.Since(o.since) >= limit {
		return fmt.Errorf("for %s, %w", limit, err)
	}
	return nil
}

// repeat calls try until it succeeds, or fails permanently. try reports whether it has made progress, which ends an outage.
func repeat(ctx context.Context, try func() (progress bool, _ error)) error {
	var outage Outage
	for {
		progress, err := try()
		if err == nil {
			return nil
		} else if progress {
			outage = Outage{}
		}
		if err := outage.Check(ctx, err); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(min(100*time.Millisecond+time.Since(outage.since)/2, 10*time.Second)):
		}
	}
}
