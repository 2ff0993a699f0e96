// SPDX-License-Identifier: Apache-2.0

package machines_test

import (
	"fmt"

	"github.com/slipway-project/slipway/internal/model/machines"
)

// The template of a MachineDeployment with 4 replicas changes. Each MachineSet follows its spec.replicas before the next
// step, and all Machines become available.
func ExampleNextRolloutStep() {
	state := machines.RolloutState{Replicas: 4, MaxSurge: 1, MaxUnavailable: 1, New: 1, MachineSets: make([]machines.MachineSetState, 2)}
	replicas := []int{4, 0}
	for replicas[1] < state.Replicas {
		for i, count := range replicas {
			state.MachineSets[i] = machines.MachineSetState{Replicas: count, StatusReplicas: count, Machines: count, Available: count}
		}
		replicas = machines.NextRolloutStep(state).Replicas
		fmt.Printf("old %d, new %d\n", replicas[0], replicas[1])
	}
	// Output:
	// old 3, new 1
	// old 2, new 2
	// old 1, new 3
	// old 0, new 4
}
