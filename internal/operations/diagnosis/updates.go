// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
)

// UpdateStopped reports whether the rollout in place of a control plane or MachineDeployment waits for a user.
func UpdateStopped(tree clustertree.Tree, owner clustertree.Object) bool {
	rollout := conditions.Find(owner.Conditions, clusterv1.RollingOutCondition)
	return rollout != nil && asksAboutUpdate(*rollout) && isCurrentStop(tree, owner, *rollout)
}

// asksAboutUpdate recognizes a stop by its advice: the reason of RollingOut is always the same, and events expire. The condition of a
// Machine does not count, because its owner may replace it, or have a corrected spec.
func asksAboutUpdate(condition metav1.Condition) bool {
	return condition.Type == clusterv1.RollingOutCondition &&
		(strings.Contains(condition.Message, inplace.RetryAnnotation+"=") || strings.Contains(condition.Message, inplace.StrategyAnnotation+"="))
}

// isCurrentStop is false if the user has reacted, and the controllers have not yet.
func isCurrentStop(tree clustertree.Tree, owner clustertree.Object, condition metav1.Condition) bool {
	strategy, _ := inplace.StrategyOf(owner)
	switch {
	case notObserved(owner) != nil || strategy == inplace.Replace:
		return false
	case !strings.Contains(condition.Message, inplace.RetryAnnotation+"="):
		return strategy == inplace.Only
	}
	deployment, ofWorkers := owner.Object.(*clusterv1.MachineDeployment)
	// A MachineDeployment repeats the report of its MachineSet, which takes a corrected template first.
	corrected := ofWorkers && !slices.ContainsFunc(tree.MachineSetsOf(deployment), func(set clusterv1.MachineSet) bool {
		return machines.EqualTemplates(set.Spec.Template, deployment.Spec.Template) && set.Status.ObservedGeneration >= set.Generation
	})
	return slices.ContainsFunc(tree.Machines, func(machine clusterv1.Machine) bool {
		record := inplace.RecordOf(&machine)
		return (record.Active() || record.Ended() && !corrected) && machine.Annotations[inplace.RetryAnnotation] != record.ID &&
			strings.Contains(condition.Message, inplace.RetryAnnotation+"="+record.ID)
	})
}
