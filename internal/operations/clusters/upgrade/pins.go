// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// skipPinnedWorkers records the groups that keep a version of their own. It refuses a version that they do not support.
func (u *Plan) skipPinnedWorkers(tree clustertree.Tree, to string) error {
	upgraded, existing := tree.Cluster.DeepCopy(), ExistingOf(tree)
	upgraded.Spec.Topology.Version = to
	for _, pin := range topology.Pins(upgraded) {
		workers, exists := existing.Workers[pin.Group]
		if !exists || pin.Version == to {
			continue
		}
		cause := "spec.topology.workers pins its version"
		if !workers.CanJoin(pin.Version, to) {
			cause += ". Until you raise that, it gets no new machines, not even for repairs, unless they install a newer kubeadm"
		}
		u.skipWorkers(pin.Kind, workers.Object().GetName(), pin.Version, cause)
	}
	return topology.CheckPins(upgraded, existing)
}

// withoutPinnedWorkers returns the part of a tree that an upgrade to a version concerns.
func withoutPinnedWorkers(tree clustertree.Tree, to string) clustertree.Tree {
	stays := func(labels map[string]string) bool {
		pinned := machines.PinnedVersion(tree.Cluster, labels)
		return pinned != "" && pinned != to
	}
	tree.MachineDeployments = slices.DeleteFunc(slices.Clone(tree.MachineDeployments), func(d clusterv1.MachineDeployment) bool { return stays(d.Labels) })
	tree.MachinePools = slices.DeleteFunc(slices.Clone(tree.MachinePools), func(p clusterv1.MachinePool) bool { return stays(p.Labels) })
	tree.MachineSets = slices.DeleteFunc(slices.Clone(tree.MachineSets), func(s clusterv1.MachineSet) bool { return stays(s.Labels) })
	tree.Machines = slices.DeleteFunc(slices.Clone(tree.Machines), func(m clusterv1.Machine) bool { return stays(m.Labels) })
	return tree
}
