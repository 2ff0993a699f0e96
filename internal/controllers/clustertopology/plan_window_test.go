// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestBetweenWindows(t *testing.T) {
	plantest.BetweenWindows(t, Plan, func(s *Snapshot) (*windows.Gate, time.Time) { return &s.Gate, s.Now }, map[string]string{
		"hook_blocks_upgrade":    plantest.Held,
		"upgrade_control_plane":  plantest.Held,
		"upgrade_several_minors": plantest.Held,
	})
}
