// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"fmt"
	"io"
	"time"
)

const defaultPatience = time.Minute

func stalled(source string, patience time.Duration) error {
	return marked{fmt.Errorf("%s made no progress for %s; check its load and the connection to it", source, patience), ErrPassing}
}

// call gives up on work that stops reporting progress. It does not wait for the work's end, because no context interrupts a call to
// a hanging network file system.
func (s *Store) call(ctx context.Context, work func(ctx context.Context, progress func()) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(s.patience, func() { cancel(stalled(s.String(), s.patience)) })
	defer timer.Stop()
	done := make(chan error, 1)
	go func() { done <- work(ctx, func() { timer.Reset(s.patience) }) }()
	select {
	case err := <-done:
		if err == nil {
			return nil
		} else if ctx.Err() == nil {
			return fmt.Errorf("%s: %w", s, err)
		}
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}

func (s *Store) open(ctx context.Context, path string) *stream {
	return newStream(ctx, s.String(), s.patience, func(ctx context.Context, to io.Writer) error { return s.files.get(ctx, path, to) })
}

// stream reads the output of a function, and fails if one read takes too long. A slow reader is no failure.
type stream struct {
	pipe     *io.PipeReader
	source   string
	patience time.Duration
	cancel   context.CancelCauseFunc
	// err is the failure of the source, as opposed to one of its content.
	err error
}

func newStream(ctx context.Context, source string, patience time.Duration, write func(context.Context, io.Writer) error) *stream {
	ctx, cancel := context.WithCancelCause(ctx)
	from, to := io.Pipe()
	context.AfterFunc(ctx, func() { _ = to.CloseWithError(context.Cause(ctx)) })
	go func() {
		if err := write(ctx, to); err == nil {
			_ = to.Close()
		} else {
			cancel(fmt.Errorf("%s: %w", source, err))
		}
	}()
	return &stream{pipe: from, source: source, patience: patience, cancel: cancel}
}

func (s *stream) Read(into []byte) (int, error) {
	timer := time.AfterFunc(s.patience, func() { s.cancel(stalled(s.source, s.patience)) })
	defer timer.Stop()
	n, err := s.pipe.Read(into)
	if err != nil && err != io.EOF { //nolint:errorlint // a wrapped EOF is a broken connection
		s.err = err
	}
	return n, err
}

func (s *stream) Close() { s.cancel(nil) }

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(part []byte) (int, error) { return f(part) }
