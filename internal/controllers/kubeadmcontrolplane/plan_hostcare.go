// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// spareHost answers a reboot or a maintenance twice: before the drain, and before the host may stop.
func spareHost(s *state) *plan.Decision {
	for _, machine := range s.active {
		record := hostcare.RecordOf(machine)
		if !record.In(hostcare.Asking, hostcare.HandingOver) {
			continue
		}
		const reason = "the control plane can spare it"
		switch problems := careBlockers(s, machine, record); {
		case len(problems) > 0:
			if noted := hostcare.Stay(machine, firstReasons(problems)); len(noted.Actions) > 0 {
				return &noted
			}
		case record.Step == hostcare.Asking:
			return new(hostcare.Advance(machine, hostcare.Admitted, s.Now, reason))
		default:
			return cmp.Or(moveLeader(s, machine), new(hostcare.Advance(machine, hostcare.Stopping, s.Now, reason)))
		}
	}
	return nil
}

// careBlockers waits for a rollout only before the drain. After it the rollout waits.
func careBlockers(s *state, machine *machineState, record hostcare.Record) []string {
	own, begins := precedence.Reboot, record.Step == hostcare.Asking
	if record.Maintenance {
		own = precedence.Maintenance
	}
	others := precedence.Running(s.Cluster, slices.DeleteFunc(slices.Clone(s.Machines), func(m *clusterv1.Machine) bool { return m == machine.Machine })...).
		With(precedence.Repair, begins && s.remediating).With(precedence.Rollout, begins && len(s.active) != s.replicas).
		With(precedence.Update, begins && slices.ContainsFunc(s.active, func(m *machineState) bool { return m.update.Active() }))
	switch answer, cause := others.Decide(own); {
	case s.unreachable != "":
		return []string{s.unreachable}
	case answer >= precedence.Waits:
		return []string{cause.String() + " is in progress in the control plane"}
	case len(s.all) == 1 && !record.Outage:
		return []string{"it is the only control plane, so the API would stop; accept that with --allow-outage"}
	}
	for _, other := range s.all {
		switch {
		case other == machine:
		case other.deleting, other.mayStillJoin && hasHost(other.Machine):
			return []string{fmt.Sprintf("Machine %s is joining or leaving", other.Name)}
		case hostcare.RecordOf(other).OutOfService():
			return []string{hostcare.RecordOf(other).Message(other)}
		case rebootsForRepair(s, other):
			return []string{fmt.Sprintf("a repair reboots the host of Machine %s", other.Name)}
		}
	}
	return quorumBlockers(s, machine)
}

// rebootsForRepair covers the seconds of a shutdown in which the member still votes. The repair records its reboot, and then looks for
// drained Machines, so at least one of the two sees the other.
func rebootsForRepair(s *state, machine *machineState) bool {
	attempt := repair.LastAttempt(machine.Machine)
	return attempt.Step == repair.Rebooting && s.Now.Before(attempt.Deadline()) &&
		!conditions.HasStatus(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition, metav1.ConditionTrue)
}

// hostInMaintenance describes a maintenance for which rollouts wait; empty without one.
func hostInMaintenance(s *state) string {
	for _, machine := range s.active {
		if record := hostcare.RecordOf(machine); record.Maintenance && record.Holds() {
			return record.Message(machine)
		}
	}
	return ""
}

// hostsInCare returns the reboots and maintenances for which rollouts and updates wait.
func hostsInCare(s *state) (messages []string) {
	for _, machine := range s.active {
		if record := hostcare.RecordOf(machine); record.Holds() {
			messages = append(messages, record.Message(machine))
		}
	}
	return messages
}

// neededForCare keeps a working Machine while another one may stop at any moment. The checks of the quorum would count the vote of that one.
func neededForCare(s *state, machine *machineState) string {
	for _, other := range s.active {
		if record := hostcare.RecordOf(other); other != machine && record.MayBeOff() && (machine.hasVote || machine.healthy) {
			return record.Message(other)
		}
	}
	return ""
}

func checkNoneInCare(s *state, machine *machineState) *remediationRefusal {
	if cause := neededForCare(s, machine); cause != "" {
		return deferRemediation("%s", cause)
	}
	return nil
}
