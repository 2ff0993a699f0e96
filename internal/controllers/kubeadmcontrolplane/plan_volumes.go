// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// holdRollout begins no replacement while the rollout cannot end, so that it can be undone or done in place. Consent for one Machine
// lets it continue up to that Machine.
func holdRollout(s *state) *plan.Decision {
	if slices.ContainsFunc(s.outdated, func(machine *machineState) bool { return volumes.Discarded(machine.Machine) }) {
		return nil
	}
	return holdForVolumes(s, s.outdated...)
}

// holdForVolumes returns nil unless local volumes hold one of the Machines.
func holdForVolumes(s *state, list ...*machineState) *plan.Decision {
	var held []*clusterv1.Machine
	var advice volumes.Advice
	for _, machine := range list {
		if volumes.Pinned(machine.Machine) || s.ControlPlane.DeletionTimestamp != nil && volumes.Held(machine.Machine) {
			held = append(held, machine.Machine)
			advice = volumeAdvice(s, machine)
		}
	}
	return volumes.Hold(advice, held...)
}

func volumeAdvice(s *state, machine *machineState) volumes.Advice {
	switch {
	case s.ControlPlane.DeletionTimestamp != nil || machines.HasOutdatedAuthorities(machine):
		return volumes.MoveData
	case !slices.Contains(s.outdated, machine):
		return volumes.ScaleBack
	case machine.route != nil || len(renewalReasons(s, machine)) > 0:
		return volumes.UndoChange
	}
	if obstacle := routeOf(s, machine).Obstacle; obstacle != "" {
		return volumes.UndoChange + volumes.Advice(" (no update in place is possible: "+obstacle+")")
	}
	return volumes.UpdateInPlace
}

func checkVolumes(_ *state, machine *machineState) *remediationRefusal {
	if message := volumes.Message(volumes.RepairHost, machine.Machine); message != "" {
		return &remediationRefusal{reason: clusterv1.CannotBeRemediatedReason, message: message, fact: volumes.AwaitsConsent}
	}
	return nil
}
