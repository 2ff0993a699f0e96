// SPDX-License-Identifier: Apache-2.0

package host

import (
	"testing"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlan(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, hostsv1.HostStatus]{
		Plan: Plan, Invariants: invariants, Now: func(s Snapshot) time.Time { return s.Now },
	})
}
