// SPDX-License-Identifier: Apache-2.0

package process

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestSleepReturnsCause(t *testing.T) {
	if err := Sleep(t.Context(), 0); err != nil {
		t.Error(err)
	}
	why := errors.New("a signal")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(why)
	if err := Sleep(ctx, time.Hour); !errors.Is(err, why) || !errors.Is(err, context.Canceled) {
		t.Errorf("context with a cause: %v", err)
	}
	ended, cancelPlain := context.WithCancel(t.Context())
	cancelPlain()
	if err := Sleep(ended, time.Hour); err == nil || err.Error() != context.Canceled.Error() {
		t.Errorf("context without a cause: %v", err)
	}
}
