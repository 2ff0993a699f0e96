// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"cmp"
	"context"
	"errors"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/system/platform"
)

func TestAlongside(t *testing.T) {
	for want, firstErr := range map[string]error{"first second notice ": nil, "first ": errors.New("first")} {
		got, started, secondErr := "", make(chan struct{}), errors.New("second")
		o := Options{rebuilt: map[string]bool{}, Notice: func(text string) { got += text + " " }}
		o.Progress = func(phase string, _ bool, _ string) { o.Notice(phase) }
		err := Alongside(t.Context(), o, func() error {
			<-started
			o.Phase("first", "")
			o.MarkRebuilt("first")
			return firstErr
		}, func(ctx context.Context, o Options) error {
			o.Phase("second", "")
			o.Noticef("notice")
			if close(started); firstErr != nil {
				<-ctx.Done()
			}
			o.MarkRebuilt("second")
			return secondErr
		})
		if got != want || !errors.Is(err, cmp.Or(firstErr, secondErr)) || len(o.rebuilt) != 2 {
			t.Errorf("got %q, %v, rebuilt %v; want %q", got, err, o.rebuilt, want)
		}
	}
}

// Two builds of node images need the same base, and the later one has its programs already.
func TestTwoBuildsShareAnEntry(t *testing.T) {
	defer platform.Umask(platform.Umask(0o077))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	cache, o, started, ended := t.TempDir(), Options{}, make(chan struct{}), make(chan struct{})
	build := func(work func() error, first func() error) error {
		ctx, unlock, err := LockCache(ctx, o, cache)
		if err != nil {
			return errors.Join(err, first())
		}
		defer unlock()
		return Alongside(ctx, o, first, func(ctx context.Context, o Options) error {
			unlock, err := LockEntry(ctx, o, cache, "debian/base")
			if err != nil {
				return err
			}
			defer unlock()
			return Fill(ctx, o, t.TempDir(), work)
		})
	}
	later, during := make(chan error, 1), 0
	err := build(func() error {
		go func() {
			later <- build(func() error {
				<-ended
				during = platform.Umask(0o022)
				return nil
			}, func() error { close(started); return nil })
		}()
		<-started
		return nil
	}, func() error { return nil })
	close(ended)
	if err := errors.Join(err, <-later); err != nil || during != 0o022 || platform.Umask(0o077) != 0o077 {
		t.Errorf("the umask was %o during the later build, or was not restored; %v", during, err)
	}
}
