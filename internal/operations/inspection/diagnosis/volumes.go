// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// HeldMachine returns the Machine for whose local volumes a condition asks for consent; nil if there is none, or if it has the consent.
func HeldMachine(tree clustertree.Tree, condition metav1.Condition) *clusterv1.Machine {
	name := volumes.AskedFor(condition.Message)
	if name == "" {
		return nil
	}
	for i := range tree.Machines {
		if machine := &tree.Machines[i]; machine.Name == name && volumes.Held(machine) {
			return machine
		}
	}
	return nil
}

// asksForConsent leaves out conditions that repeat the messages of other objects. A MachinePool has only that of its provider.
func asksForConsent(object clustertree.Object, condition metav1.Condition) bool {
	if object.Kind == clusterv1.ClusterKind || volumes.AskedFor(condition.Message) == "" || AsksAboutUpdate(condition) {
		return false
	}
	return slices.Contains([]string{
		clusterv1.RollingOutCondition, clusterv1.ScalingDownCondition, clusterv1.DeletingCondition, clusterv1.OwnerRemediatedCondition,
		clusterv1.InfrastructureReadyCondition,
	}, condition.Type)
}

// awaitsConsent is false if the user has reacted, and the controllers have not yet.
func awaitsConsent(tree clustertree.Tree, object clustertree.Object, condition metav1.Condition) bool {
	if owner := tree.ControllerOf(object); owner != nil && object.Kind == clusterv1.MachineSetKind {
		object = *owner
	}
	strategy, _ := inplace.StrategyOf(object)
	followed := strategy != inplace.Replace && strings.Contains(condition.Message, string(volumes.UpdateInPlace))
	return HeldMachine(tree, condition) != nil && !followed && notObserved(object) == nil && !awaitsTopology(tree, object)
}
