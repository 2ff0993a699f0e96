// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// invariants returns the rules that a plan for a MachineSet violates.
func invariants(snapshot Snapshot, decided plan.Plan[clusterv1.MachineSetStatus]) []string {
	s := newState(snapshot)
	owned, remediated := map[types.UID]bool{}, map[types.UID]bool{}
	for _, machine := range s.owned {
		owned[machine.UID] = true
		remediated[machine.UID] = givesUp(s, machine) != ""
	}
	for _, machine := range s.remediation.replace {
		remediated[machine.UID] = true
	}
	var violations []string
	created, deleted := 0, 0
	for _, action := range decided.Actions {
		switch action := action.(type) {
		case plan.Create:
			if action.Object.GetKind() == machineKind.Kind {
				created++
			}
			if s.MachineSet.DeletionTimestamp != nil {
				violations = append(violations, fmt.Sprintf("%s: the MachineSet is being deleted", action))
			}
		case plan.Delete:
			if !remediated[action.Ref.UID] {
				deleted++
			}
			if !owned[action.Ref.UID] {
				violations = append(violations, fmt.Sprintf("%s: it is not a Machine of this MachineSet", action))
			}
		}
	}
	if have := len(s.owned); created > 0 && have+created > s.replicas {
		violations = append(violations, fmt.Sprintf("%d Machines are created, but %d of %d exist", created, have, s.replicas))
	}
	if active := len(s.active); s.MachineSet.DeletionTimestamp == nil && deleted > 0 && active-deleted < s.replicas {
		violations = append(violations, fmt.Sprintf("%d Machines are deleted, but only %d of %d exist", deleted, active, s.replicas))
	}
	return violations
}
