// SPDX-License-Identifier: Apache-2.0

package pools

import (
	"slices"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestBetweenWindows(t *testing.T) {
	plantest.BetweenWindows(t, Plan, func(s *Snapshot) (*windows.Gate, time.Time) { return &s.Gate, s.Now }, map[string]string{
		"rollout_starts": plantest.Held,
		"version_skew":   plantest.Held,
		"marks_outdated": "Acting WaitingForMaintenanceWindow",
	})
}

func TestCorrectionDeletesOnlyUnjoinedHosts(t *testing.T) {
	s := plantest.Load[Snapshot](t, "rollout_starts")
	name := s.Hosts[0].Name
	s.Gate.Closed, s.Hosts[0].Spec.ProviderID = true, ""
	s.Machines[name].Spec.ProviderID, s.Machines[name].Status = "", clusterv1.MachineStatus{}
	deletes := slices.DeleteFunc(reconcileReplicas(newState(s)).Actions, func(action plan.Action) bool { return action.Verb() != "delete" })
	if len(deletes) != 1 || deletes[0].Target().Name != name {
		t.Errorf("got %v, want the deletion of %s", deletes, name)
	}
}
