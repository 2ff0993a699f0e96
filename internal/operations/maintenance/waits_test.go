// SPDX-License-Identifier: Apache-2.0

package maintenance

import (
	"strings"
	"testing"
	"time"
)

func TestWaitAdvice(t *testing.T) {
	now := time.Now()
	if got := WaitAdvice(now.Add(5*24*time.Hour), now); !strings.Contains(got, "--wait=123h") || WaitAdvice(time.Time{}, now) != "" {
		t.Error(got)
	}
}
