// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"fmt"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// invariants returns the rules that a plan for a MachineHealthCheck violates.
func invariants(snapshot Snapshot, decided plan.Plan[clusterv1.MachineHealthCheckStatus]) []string {
	var violations []string
	s := newState(snapshot)
	for _, action := range decided.Actions {
		ref := action.Target()
		switch action := action.(type) {
		case plan.Delete:
			if ref.GroupKind() == machineKind.GroupKind() {
				violations = append(violations, fmt.Sprintf("%s: a MachineHealthCheck never deletes a Machine", action))
			}
		case plan.Create:
			violations = append(violations, remediationViolations(s, ref.Name, action.String())...)
		case plan.Apply:
			if requestsOwnerRemediation(action) {
				violations = append(violations, remediationViolations(s, ref.Name, action.String())...)
			}
		}
	}
	return violations
}

// remediationViolations returns the reasons against requesting the remediation of a Machine.
func remediationViolations(s state, machineName, action string) []string {
	at := slices.IndexFunc(s.Machines, func(m *clusterv1.Machine) bool { return m.Name == machineName })
	if at < 0 {
		return []string{action + ": the Machine does not exist"}
	}
	var violations []string
	machine := s.Machines[at]
	_, requested := machine.Annotations[clusterv1.RemediateMachineAnnotation]
	if machines.SkipsHealthChecks(machine) || machines.Deleting(machine) {
		violations = append(violations, action+": the Machine is paused, skipped or being deleted")
	}
	if s.Cluster == nil || s.Cluster.DeletionTimestamp != nil || s.HealthCheck.DeletionTimestamp != nil {
		violations = append(violations, action+": the Cluster or the MachineHealthCheck is being deleted")
	} else if !requested && !canEvaluate(s.Snapshot, machine) {
		violations = append(violations, action+": the Machine cannot be checked now")
	}
	low, high, problem := triggerLimits(s.HealthCheck, len(s.targets))
	if count := len(s.targets) - countHealth(s.targets, healthy); problem != "" || count < low || count > high {
		violations = append(violations, fmt.Sprintf("%s: %d Machines are not healthy, but remediation requires between %d and %d", action, count, low, high))
	}
	return violations
}
