// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"slices"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
)

// stillAfter is how long a task may show neither a further step nor further bytes before its message counts as the cause.
const stillAfter = 3 * time.Second

// standstill follows the progress of one task. It knows no causes, so it misses none.
type standstill struct {
	step  string
	bytes int64
	since time.Time
	named []string
}

// hasNewCause is true once for each message with which the task stands still.
func (s *standstill) hasNewCause(status storagev1.VolumeTaskStatus, now time.Time) bool {
	if status.Step != s.step || status.BytesDone != s.bytes {
		s.step, s.bytes, s.since = status.Step, status.BytesDone, now
	}
	if now.Sub(s.since) < stillAfter || status.Message == "" || slices.Contains(s.named, status.Message) {
		return false
	}
	s.named = append(s.named, status.Message)
	return true
}
