// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"cmp"
	"context"
	"errors"
	"testing"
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
