// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

// forUpdate handles updates in place; nil for other causes. Users choose them to keep data, so it suggests no deletion.
func (a Advisor) forUpdate(cause diagnosis.Problem) []Suggestion {
	if machine := diagnosis.StoppedMachine(a.Tree, cause.Condition); machine != nil {
		return a.forStoppedMachine(machine)
	}
	if cause.NeedsAction && strings.Contains(cause.Condition.Message, inplace.StrategyAnnotation) && cause.Condition.Type == clusterv1.RollingOutCondition {
		if _, invalid := inplace.StrategyOf(a.userManagedObject(cause.Object)); invalid != nil {
			return []Suggestion{advice("correct the annotation that the root cause names:"), a.editSpec(cause.Object)}
		}
		return []Suggestion{advice("undo the change, or choose another strategy; a replaced machine loses the data on its disks:"), a.editSpec(cause.Object)}
	}
	if cause.Condition.Type == clusterv1.UpdatingCondition && inplace.RecordOf(cause).Step == inplace.Draining {
		return a.forBlockedDrain()
	}
	return nil
}

func (a Advisor) forStoppedMachine(machine *clusterv1.Machine) []Suggestion {
	record := inplace.RecordOf(machine)
	retry := run("kubectl annotate machine.%s %s%s --overwrite %s", clusterv1.GroupVersion.Group, machine.Name, operations.NamespaceFlag(machine.Namespace),
		inplace.RetryAnnotation+"="+record.ID)
	if record.Step == inplace.Unknown {
		return []Suggestion{advice("leave the spec as it is, and update the machine again; if the strategy is Replace, it is replaced:"), retry}
	}
	steps := []Suggestion{advice("correct the spec or undo the change, which reaches this Machine first:")}
	if version := a.reachedVersion(machine); version != "" {
		steps[0] = advice("correct the spec, which reaches this Machine first; keep " + version + " or a later patch, because a control plane is not downgraded:")
	}
	if owner := a.Tree.ControllerOf(clustertree.OfMachine(*machine)); owner != nil {
		steps = append(steps, a.editSpec(*owner))
	}
	return append(steps, advice("or remove the cause and try again:"), retry)
}

// reachedVersion returns a version from which the control plane cannot return to that of its Machine; empty if there is none.
func (a Advisor) reachedVersion(machine *clusterv1.Machine) string {
	for _, other := range a.Tree.ControlPlaneMachines() {
		if version := inplace.DataVersion(&other); machines.IsControlPlane(machine) && versions.IsOlder(machine.Spec.Version, version) {
			return version
		}
	}
	return ""
}

// editSpec edits the Cluster for an object of its class, which would undo a direct change.
func (a Advisor) editSpec(object clustertree.Object) Suggestion {
	if _, ofClass := object.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; ofClass && a.Tree.Cluster != nil {
		object = clustertree.OfCluster(a.Tree.Cluster)
	}
	return a.edit(object)
}
