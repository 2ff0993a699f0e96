// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"strings"
	"testing"
	"time"
)

func TestWaitAdvice(t *testing.T) {
	now := time.Now()
	if got := WindowAdvice(now.Add(5*24*time.Hour), now); !strings.Contains(got, "--wait=123h") || WindowAdvice(time.Time{}, now) != "" {
		t.Error(got)
	}
}
