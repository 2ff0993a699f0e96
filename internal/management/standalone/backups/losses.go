// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Losses describes the ways in which new settings protect less than the present schedule. deletes is true if the next backup removes more
// files than the present schedule would.
func (s State) Losses(next Settings) (lost []string, deletes bool) {
	old := s.Schedule
	if old == nil || next.Schedule == nil {
		return nil, false
	}
	sameFolder := next.Schedule.Folder == old.Folder
	if keep := next.Schedule.Keep; keep < old.Keep {
		text := fmt.Sprintf("The number of kept backups falls from %d to %d (--keep).", old.Keep, keep)
		deletes = sameFolder && s.Result.Kept >= keep
		if deletes {
			text += fmt.Sprintf(" The next backup deletes the oldest %d of the %d in %s.", s.Result.Kept+1-keep, s.Result.Kept, old.Folder)
		}
		lost = append(lost, text)
	}
	if next.Schedule.Every > old.Every {
		lost = append(lost, fmt.Sprintf("The time between backups grows from %s to %s (--every).", time.Duration(old.Every), time.Duration(next.Schedule.Every)))
	}
	if !sameFolder {
		lost = append(lost, fmt.Sprintf("No more backups go to %s. The earlier ones stay there.", old.Folder))
	}
	if keys := slices.DeleteFunc(slices.Clone(s.Recipients), func(key string) bool { return slices.Contains(next.Recipients, key) }); len(keys) > 0 {
		lost = append(lost, fmt.Sprintf("New backups cannot be read with the key of %s. Keep it for the earlier ones.", strings.Join(keys, ", ")))
	}
	return lost, deletes
}
