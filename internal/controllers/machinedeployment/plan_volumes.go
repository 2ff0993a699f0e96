// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// postponesRollout reports whether a rollout that cannot end does not begin, so that it can be undone or done in place at no cost. It
// begins if a new Machine is needed anyway, or with the first consent: users move replicated data one Machine at a time.
func postponesRollout(s state) bool {
	return holdForVolumes(s) != nil && len(s.Machines) >= s.replicas &&
		!slices.ContainsFunc(s.outdated, func(machine *clusterv1.Machine) bool {
			return !volumes.Held(machine) && (volumes.HasData(machine) || machines.RemediationRequested(machine))
		})
}

// holdForVolumes explains a rollout or a scale-down that cannot end without consent; nil for others.
func holdForVolumes(s state) *plan.Decision {
	if !slices.ContainsFunc(s.Machines, volumes.Pinned) {
		return nil
	}
	for _, set := range s.activeSets() {
		replacesMachines := !s.inPlace && !s.rolloutPaused && !s.rollout.OnDelete
		if replacesMachines && len(set.outdated) > 0 && set.state.Held > 0 {
			return volumes.Hold(machines.VolumeAdvice(set.MachineSet, s.Deployment, s.Now), volumes.OnlyPinned(s.outdated)...)
		}
	}
	if !s.sideBySide {
		return nil // the MachineSet reports it
	}
	order := deletionOrderOf(s, s.activeSets())
	return volumes.Hold(volumes.ScaleBack, volumes.OnlyPinned(order[:max(len(order)-s.replicas, 0)])...)
}

// chooseSideBySide continues a half-done rollout in place. Both MachineSets may have data by then, so neither can replace the other.
// delegated is the index of the one that updates its Machines, or -1.
func (s *state) chooseSideBySide(strategy inplace.Strategy, delegated int) bool {
	if len(s.sets) < 2 {
		return false
	}
	sets := s.setsWithNodes()
	next := slices.IndexFunc(sets, func(set *machineSet) bool { return len(set.outdated) > 0 })
	refused := func(set *machineSet) bool {
		return inplace.RolloutOf(set).Refused == machines.RolloutKey(s.Deployment, s.Now)
	}
	switch {
	case len(sets) < 2, !slices.ContainsFunc(s.Machines, volumes.HasData) && (strategy != inplace.Only || next >= 0):
		return false
	case delegated >= 0:
		s.inPlace, s.newSet = true, s.sets[delegated]
	case next < 0:
	case strategy == inplace.Replace || s.rollout.OnDelete || slices.ContainsFunc(sets, refused):
		return false
	default:
		s.inPlace, s.newSet = true, sets[next]
	}
	s.sideBySide = true
	s.rollout.New = slices.Index(s.sets, s.newSet)
	return true
}

// nextStep scales MachineSets that are side by side like one. Only the new one gets more Machines.
func nextStep(s state) machines.RolloutStep {
	step := machines.NextRolloutStep(s.rollout)
	if !s.sideBySide || step.WaitFor >= 0 {
		return step
	}
	order, kept := deletionOrderOf(s, s.setsWithNodes()), map[types.UID]int{}
	for i, machine := range order {
		if i >= len(order)-s.replicas || volumes.Pinned(machine) {
			kept[metav1.GetControllerOfNoCopy(machine).UID]++
		}
	}
	room := s.replicas
	for i, set := range s.sets {
		step.Replicas[i] = kept[set.UID]
		if set != s.newSet {
			room -= max(set.state.Replicas, set.state.Machines, set.state.StatusReplicas)
		}
	}
	step.Replicas[s.rollout.New] = max(step.Replicas[s.rollout.New], room)
	return step
}

func deletionOrderOf(s state, sets []*machineSet) []*clusterv1.Machine {
	var list []*clusterv1.Machine
	for _, set := range sets {
		list = append(list, set.machines...)
	}
	return machines.DeletionOrder(slices.DeleteFunc(list, machines.Deleting), s.Deployment.Spec.Deletion.Order, false)
}

// unsettledNeighbor names another MachineSet with unavailable Machines, because an update in place counts only the Machines of its own.
// Outdated ones do not count: their turn, which may be their cure, comes later.
func unsettledNeighbor(s state) string {
	for _, set := range s.sets {
		settled := set.state.Available == set.state.Machines && set.state.Machines == set.state.Replicas
		if set != s.newSet && len(set.outdated) == 0 && !settled {
			return set.Name
		}
	}
	return ""
}
