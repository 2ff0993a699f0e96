// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/plantest"
)

// noStatus is the status of plans for add-ons alone.
type noStatus struct{}

// planAddons decides about the add-ons in the order of a control plane's plan.
func planAddons(snapshot Snapshot) plan.Plan[noStatus] {
	s := newState(snapshot)
	for _, decided := range []func(*state) *plan.Decision{updateClusterConfiguration, updateAddons} {
		if decision := decided(s); decision != nil {
			return plan.New(*decision, noStatus{})
		}
	}
	if marks := expiryUpdates(s); len(marks) > 0 {
		return plan.New(plan.Act("MarkingCertificates", "", marks...), noStatus{})
	}
	return plan.New(plan.Converge("NothingToDo"), noStatus{})
}

func TestAddonsPlan(t *testing.T) {
	plantest.GoldenIn(t, "testdata/addons", plantest.Controller[Snapshot, noStatus]{
		Plan: planAddons, Now: func(s Snapshot) time.Time { return s.Now },
	})
}
