// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

// forVolumes comes before all advice to delete a Machine, which would wait too, and could not be taken back.
func (a Advisor) forVolumes(cause diagnosis.Problem) []Suggestion {
	machine := diagnosis.HeldMachine(a.Tree, cause.Condition)
	if machine == nil || diagnosis.AsksAboutUpdate(cause.Condition) {
		return nil
	}
	namespace, owner := operations.NamespaceFlag(machine.Namespace), a.userManagedObject(cause.Object)
	steps := []Suggestion{advice("see the volumes of all Machines:"), run("slipway volume list %s%s", machine.Spec.ClusterName, namespace)}
	if strings.Contains(cause.Condition.Message, string(volumes.UpdateInPlace)) {
		keep := run("kubectl annotate %s %s%s --overwrite %s",
			kubectlResource(owner), owner.GetName(), namespace, inplace.StrategyAnnotation+"="+string(inplace.Only))
		if cluster := a.Tree.Cluster; cluster != nil && cluster.Spec.Topology.IsDefined() {
			keep = run("slipway upgrade cluster %s%s --to %s --in-place=if-possible", cluster.Name, namespace, cluster.Spec.Topology.Version)
		}
		steps = append(steps, advice("keep the data with an update in place:"), keep)
	}
	return append(steps, advice("if you do not need the data of Machine "+machine.Name+", or have a copy:"),
		Suggestion{Text: volumes.DiscardCommand(machine), Command: true})
}

// withVolumeWarning precedes the advice to delete a Machine with the claims that it would cost.
func (a Advisor) withVolumeWarning(steps []Suggestion) []Suggestion {
	for i := range a.Tree.Machines {
		machine := &a.Tree.Machines[i]
		warning := cmp.Or(volumes.Message(volumes.RepairHost, machine), volumes.LossWarning(machine))
		if warning != "" && slices.Contains(steps, deleteMachine(machine.Namespace, machine.Name)) {
			return slices.Insert(steps, 0, advice(warning))
		}
	}
	return steps
}
