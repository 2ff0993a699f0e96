// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// keepsTemplate reports whether, between windows, an earlier MachineSet creates the Machines.
func keepsTemplate(s Snapshot) bool {
	begun := slices.ContainsFunc(s.Machines, func(machine *clusterv1.Machine) bool {
		return machine.Spec.Version == s.Deployment.Spec.Template.Spec.Version
	})
	return s.Gate.Closed && slices.ContainsFunc(s.Sets, func(set *clusterv1.MachineSet) bool {
		return set.DeletionTimestamp == nil && machines.KeepsTemplate(set, s.Deployment, s.ControlPlaneVersions, begun)
	})
}

// waitsForWindow reports whether outdated Machines remain, and the replacements that have begun are complete.
func waitsForWindow(s state) bool {
	if !s.Gate.Closed || len(s.outdated) == 0 {
		return false
	}
	newSet := s.newSetState()
	return s.keepsTemplate || !s.rolloutPaused && !s.rollout.OnDelete && len(s.Machines) == s.replicas && newSet.Available == newSet.Replicas &&
		!slices.ContainsFunc(s.Machines, machines.Deleting)
}

// replacesForAge leaves out the MachineDeployments whose rollout would need a user, because none has asked for it.
func replacesForAge(s state) bool {
	if s.Gate.MaxAge == 0 || s.rollout.OnDelete || s.sideBySide {
		return false
	}
	strategy, _ := inplace.StrategyOf(s.Deployment)
	return strategy != inplace.Only && !slices.ContainsFunc(s.Machines, volumes.Pinned)
}

// markAged starts the rollout of a settled MachineDeployment with a Machine of the maximum age. The mark keeps the MachineSet outdated
// after that Machine is gone.
func markAged(s state, settled plan.Decision) plan.Decision {
	if s.Gate.Closed || s.newSet == nil || s.rolloutPaused || !replacesForAge(s) {
		return settled
	}
	for _, machine := range s.newSet.machines {
		aged, due := s.Gate.Aged(machine, s.Now)
		if aged && !machines.Deleting(machine) {
			intent := plan.IntentFor(setKind, s.newSet.MachineSet)
			intent.SetAnnotations(map[string]string{maintenancev1.AgedAnnotation: ""})
			return plan.Act(clusterv1.RollingOutReason, "", plan.Apply{Object: intent, Aspect: "aged", Reason: windows.AgedMessage})
		}
		settled.Recheck = plan.Earliest(settled.Recheck, due)
	}
	return settled
}

// unmarkAged takes back a rollout that is no longer wanted, unless a successor has joined: that one would be replaced again.
func unmarkAged(s state) *plan.Decision {
	for _, set := range s.sets {
		if machines.IsAged(set) && !replacesForAge(s) && slices.Equal(s.setsWithNodes(), []*machineSet{set}) {
			return new(plan.Act("UpdatingMetadata", "", plan.RemoveAnnotation(setKind, set.MachineSet, maintenancev1.AgedAnnotation, "no maximum age applies")))
		}
	}
	return nil
}

// limitForAge keeps a generous strategy from replacing all Machines together while no user watches.
func (s *state) limitForAge() {
	if slices.ContainsFunc(s.sets, func(set *machineSet) bool { return machines.IsAged(set) }) {
		most := max(s.replicas/3, 1)
		s.rollout.MaxSurge = min(s.rollout.MaxSurge, most)
		s.rollout.MaxUnavailable = min(s.rollout.MaxUnavailable, most-s.rollout.MaxSurge)
	}
}
