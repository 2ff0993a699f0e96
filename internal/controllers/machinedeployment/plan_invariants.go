// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// invariants returns the rules that a plan for a MachineDeployment violates.
func invariants(snapshot Snapshot, decided plan.Plan[clusterv1.MachineDeploymentStatus]) []string {
	s := newState(snapshot)
	var violations []string
	total, added := 0, 0
	for i, set := range s.sets {
		current := max(set.state.Replicas, set.state.Machines)
		total += current
		for _, action := range decided.Actions {
			if action.Target().UID != set.UID {
				continue
			}
			switch action := action.(type) {
			case plan.Apply:
				if replicas, found := specReplicas(action.Object); found {
					added += max(replicas-current, 0)
					if stale := otherStaleSet(s, i); stale != nil && replicas != set.state.Replicas {
						violations = append(violations, fmt.Sprintf("%s: MachineSet %s has a stale status", action, stale.Name))
					}
				}
			case plan.Delete:
				if s.Deployment.DeletionTimestamp == nil && current > 0 {
					violations = append(violations, fmt.Sprintf("%s: it has Machines", action))
				}
			}
		}
	}
	creates := 0
	for _, action := range decided.Actions {
		create, ok := action.(plan.Create)
		if !ok {
			continue
		}
		creates++
		if s.Deployment.DeletionTimestamp != nil {
			violations = append(violations, fmt.Sprintf("%s: the MachineDeployment is being deleted", create))
		}
		if s.newSet != nil || creates > 1 {
			violations = append(violations, fmt.Sprintf("%s: a MachineSet with this template exists already", create))
		}
		if replicas, found := specReplicas(create.Object); found {
			added += replicas
		}
	}
	if limit := max(s.rollout.MaxMachines(), s.replicas); added > 0 && total+added > limit {
		violations = append(violations, fmt.Sprintf("%d Machines are added to %d, but at most %d are allowed", added, total, limit))
	}
	return violations
}

func specReplicas(set *unstructured.Unstructured) (replicas int, found bool) {
	count, found, err := unstructured.NestedInt64(set.Object, "spec", "replicas")
	return int(count), found && err == nil
}

// otherStaleSet returns another MachineSet whose status describes an earlier spec.replicas; nil if there is none.
func otherStaleSet(s state, index int) *machineSet {
	for i, set := range s.sets {
		if i != index && set.state.StaleStatus {
			return set
		}
	}
	return nil
}
