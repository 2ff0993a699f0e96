// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestBetweenWindows(t *testing.T) {
	plantest.BetweenWindows(t, Plan, func(s *Snapshot) (*windows.Gate, time.Time) { return &s.Gate, s.Now }, map[string]string{
		"pool_deletes_one":    plantest.Held,
		"pool_during_upgrade": plantest.Held,
		"pool_waits":          plantest.Held,
		"starts":              plantest.Held,
	})
}
