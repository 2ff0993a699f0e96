// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"cmp"
	"context"
	"maps"
)

// Alongside runs two steps of a build at once, and reports them as if second had followed first. A failure of first cancels second.
func Alongside(ctx context.Context, o Options, first func() error, second func(context.Context, Options) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reports, delayed := make(chan func(), 64), o // second pauses while it is full
	delayed.Amount, delayed.rebuilt = nil, maps.Clone(o.rebuilt)
	delayed.Notice = func(text string) { reports <- func() { o.Noticef("%s", text) } }
	if o.Progress != nil {
		delayed.Progress = func(phase string, done bool, detail string) { reports <- func() { o.Progress(phase, done, detail) } }
	}
	if err := useCache(ctx, o, 1); err != nil {
		return err
	}
	var secondErr error
	go func() {
		defer close(reports)
		secondErr = cmp.Or(second(ctx, delayed), useCache(ctx, delayed, -1))
	}()
	err := first()
	if err != nil {
		cancel()
	}
	// second may wait for an entry whose holder needs the cache.
	unlocked := withoutCache(ctx, o, func() error {
		for report := range reports {
			if err == nil {
				report()
			}
		}
		return nil
	})
	maps.Copy(o.rebuilt, delayed.rebuilt)
	return cmp.Or(err, secondErr, unlocked)
}
