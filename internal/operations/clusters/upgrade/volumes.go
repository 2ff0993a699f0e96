// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// VolumeWarnings names the local volumes of the Machines that an upgrade would replace.
func (u Upgrader) VolumeWarnings(ctx context.Context, r Request) []string {
	tree, err := u.ReadTree(ctx)
	if err != nil || tree.ControlPlane == nil {
		return nil // the upgrade reports it
	}
	tree = withoutPinnedWorkers(tree, r.Version)
	var held, lost []string
	check := func(owner metav1.Object, obstacle string, members []clusterv1.Machine) {
		advice := volumes.UpdateInPlace
		strategy, _ := inplace.StrategyOf(owner)
		if obstacle != "" {
			advice = volumes.MoveData
		} else if isInPlace(cmp.Or(r.Strategy, strategy)) {
			return
		}
		var replaced []*clusterv1.Machine
		for i := range members {
			if machine := &members[i]; machine.Spec.Version != r.Version {
				replaced, lost = append(replaced, machine), append(lost, volumes.LossWarning(machine), volumes.MoveWarning(machine))
			}
		}
		held = append(held, volumes.Message(advice, volumes.OnlyPinned(replaced)...))
	}
	check(tree.ControlPlane, controlPlaneObstacle(tree), tree.ControlPlaneMachines())
	if !r.ControlPlaneOnly {
		for _, deployment := range tree.MachineDeployments {
			check(&deployment, deploymentObstacle(deployment), tree.MachinesOfDeployment(&deployment))
		}
		for _, pool := range tree.MachinePools {
			check(&pool, poolObstacle, tree.MachinesOfSet(&pool))
		}
	}
	return volumes.FirstWarnings(slices.Concat(lost, held))
}

// isHeldAt reports whether local volumes keep a Machine at a version, to which the upgrade may then be taken back.
func isHeldAt(list []clusterv1.Machine, version string) bool {
	return slices.ContainsFunc(list, func(machine clusterv1.Machine) bool {
		return machine.Spec.Version == version && volumes.Pinned(&machine)
	})
}
