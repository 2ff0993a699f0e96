// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// nameReplacedMachines lists the Machines of the control planes, MachineDeployments and MachinePools that would roll out.
func (s *Simulator) nameReplacedMachines(effects []ClusterEffect) {
	byOwner := map[types.UID][]string{}
	for _, machine := range s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: clusterv1.MachineKind}) {
		if owner := metav1.GetControllerOf(machine); owner != nil {
			byOwner[owner.UID] = append(byOwner[owner.UID], machine.GetName())
		}
	}
	for _, set := range s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: clusterv1.MachineSetKind}) {
		if owner := metav1.GetControllerOf(set); owner != nil {
			byOwner[owner.UID] = append(byOwner[owner.UID], byOwner[set.GetUID()]...)
		}
	}
	for i := range effects {
		var names []string
		for _, owner := range effects[i].rollingOut {
			names = append(names, byOwner[owner]...)
		}
		slices.Sort(names)
		effects[i].Machines = slices.Compact(names)
	}
}
