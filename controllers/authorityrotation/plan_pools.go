// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/authorities"
	"github.com/slipway-project/slipway/machines"
	"github.com/slipway-project/slipway/plan"
)

// waitForPoolMachines waits until each host of a MachinePool has a Machine to mark, because hosts exist before their Machines.
// It returns nil when they have.
func waitForPoolMachines(s Snapshot) *plan.Decision {
	for i := range s.Pools {
		pool := &s.Pools[i]
		if have, want := len(authorities.MachinesOfPool(s.Machines, pool)), max(len(pool.Spec.ProviderIDList), int(ptr.Deref(pool.Spec.Replicas, 1))); have < want {
			return new(plan.Wait("WaitingForMachinePool", fmt.Sprintf("MachinePool %s has Machines for %d of its %d hosts", pool.Name, have, want)).RecheckAt(s.Now.Add(recheckInterval)))
		}
	}
	return nil
}

// deletePoolMachines deletes one marked Machine of each MachinePool, whose provider then replaces the host. The contract has no
// other way to request that.
func deletePoolMachines(s Snapshot) []plan.Action {
	var actions []plan.Action
	for i := range s.Pools {
		if machine := nextPoolMachine(&s.Pools[i], authorities.MachinesOfPool(s.Machines, &s.Pools[i])); machine != nil {
			actions = append(actions, plan.Delete{Ref: plan.RefTo(machineKind, machine), Reason: machines.OutdatedAuthoritiesMessage})
		}
	}
	return actions
}

// nextPoolMachine prefers an unavailable Machine. It returns nil until the last replacement is available.
func nextPoolMachine(pool *clusterv1.MachinePool, own []clusterv1.Machine) *clusterv1.Machine {
	if metav1.HasAnnotation(pool.ObjectMeta, clusterv1.PausedAnnotation) || len(own) < int(ptr.Deref(pool.Spec.Replicas, 1)) {
		return nil
	}
	var next *clusterv1.Machine
	for i := range own {
		machine := &own[i]
		switch marked, available := machines.HasOutdatedAuthorities(machine), machines.Available(machine); {
		case machines.Deleting(machine), machines.Unreachable(machine), !marked && !available:
			return nil
		case marked && (next == nil || !available):
			next = machine
		}
	}
	return next
}
