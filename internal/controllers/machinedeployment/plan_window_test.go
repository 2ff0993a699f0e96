// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/intstr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestBetweenWindows(t *testing.T) {
	gate := func(s *Snapshot) (*windows.Gate, time.Time) {
		// A held rollout first gives its MachineSets one revision.
		if s.Gate.Closed = true; s.Deployment != nil && waitsForWindow(newState(*s)) {
			for _, set := range s.Sets {
				set.Annotations[clusterv1.RevisionAnnotation] = fmt.Sprint(highestRevision(s.Sets))
			}
		}
		return &s.Gate, s.Now
	}
	plantest.BetweenWindows(t, Plan, gate, map[string]string{
		"rollout_status_counts_more": plantest.Held,
		// The new MachineSet gets no surge.
		"name_taken":              "Acting CreatingMachineSet",
		"rollout_after_due":       "Acting CreatingMachineSet",
		"rollout_after_moved":     "Acting CreatingMachineSet",
		"surge_percent":           "Acting CreatingMachineSet",
		"template_changed":        "Acting CreatingMachineSet",
		"template_changed_labels": "Acting CreatingMachineSet",
		"template_changed_scales": "Acting CreatingMachineSet",
		// A successor that does not exist yet is taken back.
		"rollout_first_step":        "Acting Scaling",
		"rollout_not_cached":        "Acting Scaling",
		"rollout_shows_set_message": "Acting Scaling",
	})
}

func TestMaximumAge(t *testing.T) {
	mark := func(s *Snapshot) { s.Sets[0].Annotations[maintenancev1.AgedAnnotation] = "" }
	const settled = "MachineSetUpToDate"
	for name, c := range map[string]struct {
		change func(*Snapshot)
		reason string
	}{
		"due":         {func(*Snapshot) {}, clusterv1.RollingOutReason},
		"young":       {func(s *Snapshot) { s.Gate.MaxAge *= 3 }, settled},
		"closed":      {func(s *Snapshot) { s.Gate.Closed = true }, settled},
		"paused":      {func(s *Snapshot) { s.Deployment.Spec.Paused = new(true) }, settled},
		"InPlaceOnly": {func(s *Snapshot) { s.Deployment.Annotations[inplace.StrategyAnnotation] = string(inplace.Only) }, settled},
		"marked":      {mark, "CreatingMachineSet"},
		"taken back":  {func(s *Snapshot) { mark(s); s.Gate.MaxAge = 0 }, "UpdatingMetadata"},
	} {
		s := plantest.Load[Snapshot](t, "converged")
		s.Gate.MaxAge = 24 * time.Hour
		s.Machines[0].CreationTimestamp.Time, s.Machines[1].CreationTimestamp.Time = s.Now, s.Now.Add(-48*time.Hour)
		c.change(&s)
		if got := Plan(s); got.Outcome.Reason != c.reason || got.Recheck.IsZero() == (name == "young") {
			t.Errorf("%s: %s with a recheck at %s, want %s", name, got.Outcome, got.Recheck, c.reason)
		}
	}
}

func TestAgeReplacesAThirdAtMost(t *testing.T) {
	s, all := plantest.Load[Snapshot](t, "converged"), new(intstr.FromString("100%"))
	limits := &s.Deployment.Spec.Rollout.Strategy.RollingUpdate
	s.Deployment.Spec.Replicas, limits.MaxSurge, limits.MaxUnavailable = new(int32(9)), all, all
	s.Sets[0].Annotations[maintenancev1.AgedAnnotation] = ""
	if got := newState(s).rollout; got.MaxSurge != 3 || got.MaxUnavailable != 0 {
		t.Errorf("maxSurge %d and maxUnavailable %d, want 3 and 0", got.MaxSurge, got.MaxUnavailable)
	}
}
