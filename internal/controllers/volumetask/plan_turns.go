// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"time"

	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// A policy stops maxStops applications at a time. One that is down for longer than stopTurn holds up no other.
const maxStops, stopTurn = 2, time.Minute

// waitsForTurn spreads the stops of tasks that one cause has blocked, and that continue together. Tasks that are about to stop count by the
// order of their names, because all would see the same free turn.
func (s *state) waitsForTurn() bool {
	ahead := 0
	for _, other := range s.Others {
		if s.Now.Sub(other.Down) < stopTurn || other.Name < s.Task.Name && s.Now.Sub(other.Copied) < preparedFor {
			ahead++
		}
	}
	return ahead >= maxStops && s.Task.Labels[volumetasks.CreatorLabel] == volumetasks.ByPolicy
}
