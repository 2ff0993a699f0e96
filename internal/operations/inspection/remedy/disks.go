// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// forHostWarning handles edited files and a disk that fills. Both keep the Machine.
func (a Advisor) forHostWarning(cause diagnosis.Problem) []Suggestion {
	owner := metav1.GetControllerOf(cause)
	at := slices.IndexFunc(a.Tree.Machines, func(m clusterv1.Machine) bool { return owner != nil && m.Name == owner.Name })
	if at < 0 {
		return nil
	}
	machine := &a.Tree.Machines[at]
	if cause.Condition.Type == hosts.UneditedCondition {
		return []Suggestion{advice("restore them; the host keeps a copy of each changed file:"), repairMachine(machine.Namespace, machine.Name)}
	}
	var steps []Suggestion
	if cause.Condition.Reason == string(hosts.CauseVolumeDiskFills) {
		steps = a.movesFromFullDisk(machine)
	}
	return append(steps, advice("after you have made room, check the host:"),
		run("slipway host check %s%s", a.Tree.HostOf(machine.Name), operations.NamespaceFlag(machine.Namespace)))
}

// movesFromFullDisk allows an outage, because a single database has a budget that no move can meet, and an eviction would ignore it too.
func (a Advisor) movesFromFullDisk(machine *clusterv1.Machine) (steps []Suggestion) {
	for _, volume := range volumes.Guarded(machine) {
		if volume.InUse() && len(steps) < maxOffered {
			command := volumetasks.Command("move", machine.Namespace, machine.Spec.ClusterName, volume.Claim)
			steps = append(steps, Suggestion{Text: command + " --allow-outage", Command: true})
		}
	}
	hasTarget := slices.ContainsFunc(a.Tree.Machines, func(other clusterv1.Machine) bool {
		infra := a.Tree.InfraMachines[other.Name]
		return infra != nil && machines.Available(&other) && conditions.Find(infra.Conditions(), hosts.DiskSpaceCondition) == nil &&
			(machines.IsControlPlane(machine) || !machines.IsControlPlane(&other))
	})
	switch {
	case len(steps) == 0:
		return nil
	case !hasTarget:
		return []Suggestion{advice("no other Machine has room for its volumes; enlarge the disk, or add a worker and ask again for the move")}
	}
	return append([]Suggestion{advice("move a volume to another Machine; its Pods stop briefly, also against their PodDisruptionBudget:")}, steps...)
}
