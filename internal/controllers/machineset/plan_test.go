// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"testing"
	"time"

	"github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlan(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, v1beta2.MachineSetStatus]{
		Plan: Plan, Invariants: invariants,
		Now: func(s Snapshot) time.Time { return s.Now },
	})
}
