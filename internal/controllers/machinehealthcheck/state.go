// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"fmt"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// state is a Snapshot with everything that both the decision and the status derive from it.
type state struct {
	Snapshot
	// checks are the MachineHealthChecks of the cluster, this one first.
	checks machines.HealthChecks
	// specProblem explains an invalid spec, templateProblem an unusable remediation template; empty if there is none.
	specProblem, templateProblem string
	// expressionProblem explains an invalid expression. The other checks continue.
	expressionProblem string
	// external is true if remediation objects are created instead of asking the owners.
	external bool
	// precondition is the state of the cluster that Machines need to be checked.
	precondition precondition
	// targets are the checked Machines by name.
	targets []target
	// checkedByOthers lists selected Machines that other MachineHealthChecks check.
	checkedByOthers []string
	trigger         trigger
	// due is when the first timeout of a target expires; zero if none is running.
	due time.Time
}

func newState(snapshot Snapshot) state {
	s := state{Snapshot: snapshot, checks: machines.ParseHealthChecks(append([]*clusterv1.MachineHealthCheck{snapshot.HealthCheck}, snapshot.Others...)...), specProblem: findSpecProblem(snapshot.HealthCheck), templateProblem: findTemplateProblem(snapshot), external: usesTemplate(snapshot.HealthCheck)}
	byOther := map[string][]string{}
	nodes := newNodeIndex(snapshot.Nodes.Value)
	for _, machine := range snapshot.Machines {
		responsible := s.checks.ResponsibleFor(machine)
		switch {
		case snapshot.HealthCheck.DeletionTimestamp != nil || responsible == nil || !s.checks[0].Selects(machine) || machines.SkipsHealthChecks(machine):
		case responsible.Name != snapshot.HealthCheck.Name && machines.IsDefault(snapshot.HealthCheck) && !machines.IsDefault(responsible):
			// A default leaves its Machines to others without a problem.
		case responsible.Name != snapshot.HealthCheck.Name:
			byOther[responsible.Name] = append(byOther[responsible.Name], machine.Name)
		default:
			s.targets = append(s.targets, evaluate(snapshot, machine, nodes.nodeOf(machine)))
		}
	}
	for _, other := range snapshot.Others {
		if names := byOther[other.Name]; len(names) > 0 {
			s.checkedByOthers = append(s.checkedByOthers, fmt.Sprintf("MachineHealthCheck %s, which is older or first by name, checks %s", other.Name, joinNames(names)))
		}
	}
	for _, t := range s.targets {
		s.due = plan.Earliest(s.due, t.due, t.recheck)
	}
	s.expressionProblem = findExpressionProblem(snapshot.HealthCheck, s.targets)
	s.precondition = preconditionFor(snapshot, s.targets)
	s.trigger = evaluateTrigger(snapshot.HealthCheck, s.targets)
	return s
}

func isPaused(machine *clusterv1.Machine) bool {
	_, ok := machine.Annotations[clusterv1.PausedAnnotation]
	return ok
}

func skipsRemediation(machine *clusterv1.Machine) bool {
	_, ok := machine.Annotations[clusterv1.MachineSkipRemediationAnnotation]
	return ok
}
