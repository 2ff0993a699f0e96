// SPDX-License-Identifier: Apache-2.0

package machineupdate

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// maxStagings of one cluster run at a time. More would take the network from the Machine that has its turn.
const maxStagings = 2

// line decides which Machines of a cluster get programs before their turn.
type line struct {
	controlPlanes, workers []*clusterv1.Machine
	// leaders are being updated to another version.
	leaders []*clusterv1.Machine
	// follows reports whether a worker would get the version of the control plane in place. Its own spec changes only later.
	follows func(*clusterv1.Machine) bool
}

func newLine(all []*clusterv1.Machine, follows func(*clusterv1.Machine) bool) line {
	l := line{follows: follows}
	slices.SortFunc(all, func(a, b *clusterv1.Machine) int { return strings.Compare(a.Name, b.Name) })
	for _, machine := range all {
		if machines.IsControlPlane(machine) {
			l.controlPlanes = append(l.controlPlanes, machine)
		} else {
			l.workers = append(l.workers, machine)
		}
		if leads(machine) {
			l.leaders = append(l.leaders, machine)
		}
	}
	return l
}

func leads(machine *clusterv1.Machine) bool {
	record := inplace.RecordOf(machine)
	return record.Active() && record.Step != inplace.Starting && record.Step != inplace.CleaningUp && record.Problem == "" && !record.Extension &&
		record.Version != "" && record.Version != machine.Spec.Version
}

func canReceive(machine *clusterv1.Machine) bool {
	paused, _ := lifecycle.Paused(nil, machine)
	return machines.Available(machine) && !paused && inplace.RecordOf(machine).Step == ""
}

func isOutdated(machine *clusterv1.Machine) bool {
	return conditions.HasStatus(machine.Status.Conditions, clusterv1.UpToDateCondition, metav1.ConditionFalse)
}

func hasStaging(machine *clusterv1.Machine) bool {
	return machine.Annotations[inplace.StagingAnnotation] != ""
}

// leaderOf returns the Machine whose update shows the programs that this one will need; nil if there is none.
func (l line) leaderOf(machine *clusterv1.Machine) (found *clusterv1.Machine) {
	for _, leader := range l.leaders {
		switch own, other := metav1.GetControllerOfNoCopy(machine), metav1.GetControllerOfNoCopy(leader); {
		case leader.Spec.InfrastructureRef.Kind != machine.Spec.InfrastructureRef.Kind:
		case own != nil && other != nil && own.UID == other.UID && isOutdated(machine):
			return leader
		case machines.IsControlPlane(leader) && l.follows(machine):
			found = leader
		}
	}
	return found
}

// next names the Machines that get programs now.
func (l line) next() (names []string) {
	for _, machine := range slices.Concat(l.controlPlanes, l.workers) {
		leader := l.leaderOf(machine)
		if leader == nil || !canReceive(machine) {
			continue
		}
		version, staging := inplace.RecordOf(leader).Version, inplace.StagingOf(machine)
		if machine.Spec.Version == version || staging.Ended && staging.Version == version {
			continue
		}
		names = append(names, machine.Name)
		if len(names) == maxStagings {
			break
		}
	}
	return names
}

// hasUnusedStaging is true after the Machine's update, and after the version was withdrawn.
func (l line) hasUnusedStaging(machine *clusterv1.Machine) bool {
	if !hasStaging(machine) {
		return false
	}
	version := inplace.StagingOf(machine).Version
	if version == "" || version == machine.Spec.Version {
		return true
	}
	hasVersion := func(other *clusterv1.Machine) bool {
		return other.Spec.Version == version || inplace.RecordOf(other).Version == version
	}
	return !isOutdated(machine) && !(l.follows(machine) && slices.ContainsFunc(l.controlPlanes, hasVersion))
}
