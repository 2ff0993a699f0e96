// SPDX-License-Identifier: Apache-2.0

package authorities

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
)

// Owners returns nil for both unless a Machine belongs to a MachineDeployment.
func Owners(machine *clusterv1.Machine, sets []clusterv1.MachineSet, deployments []clusterv1.MachineDeployment) (*clusterv1.MachineSet, *clusterv1.MachineDeployment) {
	for i := range sets {
		if !metav1.IsControlledBy(machine, &sets[i]) {
			continue
		}
		for j := range deployments {
			if metav1.IsControlledBy(&sets[i], &deployments[j]) {
				return &sets[i], &deployments[j]
			}
		}
	}
	return nil, nil
}

// ManualTask describes how a user gets a marked Machine replaced; empty if the controllers replace it.
func ManualTask(machine *clusterv1.Machine, sets []clusterv1.MachineSet, deployments []clusterv1.MachineDeployment) string {
	owner := metav1.GetControllerOf(machine)
	_, deployment := Owners(machine, sets, deployments)
	switch {
	case machines.Deleting(machine), machines.IsControlPlane(machine):
		return ""
	case owner == nil:
		return "delete each Machine, and create a new one"
	case owner.Kind == clusterv1.MachinePoolKind:
		return ""
	case deployment == nil:
		return fmt.Sprintf("delete one Machine after the other, and %s %s creates new ones", owner.Kind, owner.Name)
	case ptr.Deref(deployment.Spec.Paused, false), metav1.HasAnnotation(deployment.ObjectMeta, clusterv1.PausedAnnotation):
		return fmt.Sprintf("resume MachineDeployment %s, which is paused", deployment.Name)
	case deployment.Spec.Rollout.Strategy.Type == clusterv1.OnDeleteMachineDeploymentStrategyType:
		return fmt.Sprintf("delete one Machine after the other, because MachineDeployment %s has the strategy OnDelete", deployment.Name)
	default:
		return ""
	}
}

// MachinesOfPool returns the Machines that a MachinePool controls.
func MachinesOfPool(all []clusterv1.Machine, pool *clusterv1.MachinePool) []clusterv1.Machine {
	return slices.DeleteFunc(slices.Clone(all), func(machine clusterv1.Machine) bool { return !metav1.IsControlledBy(&machine, pool) })
}
