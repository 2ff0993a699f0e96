// SPDX-License-Identifier: Apache-2.0

package hostreboot

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// followRun begins and ends Runs, and chooses their next host.
func followRun(s state) plan.Decision {
	run, now := s.run, s.Now.UTC().Truncate(time.Second)
	switch {
	case !run.Active():
		return beginRun(s)
	case run.Stopped != "":
		return plan.Block(hostcare.StoppedReason, run.StopMessage(s.Cluster))
	case run.Since.IsZero():
		run.Since = now
		return s.writeRun(run, "a user asks for the reboot of its hosts")
	case run.Policy != "" && s.Policy == nil:
		run.Ended, run.Waiting = now, ""
		return s.writeRun(run, "no policy asks for reboots any more")
	case run.Policy != "" && *s.Policy != (Policy{run.Policy, run.Secret, run.AllowOutage}):
		run.Policy, run.Secret, run.AllowOutage = s.Policy.Name, s.Policy.Secret, s.Policy.AllowOutage
		return s.writeRun(run, "its policy has changed")
	}
	for _, m := range s.all {
		if !m.record.Maintenance && !m.record.In("", hostcare.Waiting) { // the record is the lock, so it ends with a deleted Machine
			return waitFor(s, m, m.frozen())
		}
	}
	return beginNext(s)
}

func beginRun(s state) plan.Decision {
	if s.Policy != nil && !(s.run.Canceled && s.Now.Before(s.run.Ended.Add(policyPause))) {
		run := hostcare.Run{
			ID: fmt.Sprint("p", s.Now.Unix()), Since: s.Now.UTC().Truncate(time.Second),
			Policy: s.Policy.Name, Secret: s.Policy.Secret, AllowOutage: s.Policy.AllowOutage,
		}
		if slices.ContainsFunc(s.all, func(m member) bool { return s.awaits(run, m) }) {
			return s.writeRun(run, "a host asks for a reboot")
		}
	}
	return plan.Converge("NoRebootDue")
}

// beginNext passes over the hosts that have to wait, so that one of them does not stop all others.
func beginNext(s state) plan.Decision {
	left := slices.DeleteFunc(slices.Clone(s.all), func(m member) bool { return !s.awaits(s.run, m) })
	// A host runs the patch command once for each Run, so one that asks again needs the policy's next Run.
	if len(left) == 0 || slices.ContainsFunc(left, func(m member) bool { return hostcare.LastOf(m).Run == s.run.ID }) {
		return endRun(s)
	}
	if cause := cmp.Or(s.Patch.Err, s.Closed); cause != "" {
		return waitFor(s, left[0], cause)
	}
	// A postponed drain comes last, or it would use up each short window.
	slices.SortStableFunc(left, func(a, b member) int { return a.record.Since.Compare(b.record.Since) })
	for _, m := range left {
		if rebootObstacle(s, m) == "" {
			record := hostcare.Record{Host: m.host.Name, Run: s.run.ID, Attempt: s.run.Attempt, Outage: s.isSingleControlPlane(m)}
			return begin(s, m, record, "it is the next to reboot")
		}
	}
	return waitFor(s, left[0], rebootObstacle(s, left[0]))
}

func endRun(s state) plan.Decision {
	const reason = "its hosts have rebooted"
	var actions []plan.Action
	if s.run.Secret == s.run.OwnSecret() && s.Patch.OK() {
		actions = append(actions, plan.Delete{Ref: s.Patch.Value, Takes: plan.Nothing, Reason: reason, NoEvent: true})
	}
	run := s.run
	run.Ended, run.Waiting = s.Now.UTC().Truncate(time.Second), ""
	return plan.Act(hostcare.RebootingReason, "", append(actions, s.writeRun(run, reason).Actions...)...)
}

// waitFor records a cause, which is empty for a Machine that reports its own progress.
func waitFor(s state, m member, cause string) plan.Decision {
	run := s.run
	run.Waiting = ""
	if cause != "" {
		run.Waiting = records.Short(fmt.Sprintf("the reboot of Machine %s has to wait: %s", m.Name, cause))
	}
	if run.Waiting != s.run.Waiting {
		return s.writeRun(run, inplace.DetailReason)
	}
	decided := plan.Wait(hostcare.RebootingReason, cmp.Or(run.Waiting, m.record.Message(m)))
	if s.Closed != "" || slices.ContainsFunc(s.all, func(other member) bool { return other.record.Maintenance }) {
		return decided.AsPlanned()
	}
	return decided
}

func rebootObstacle(s state, m member) string {
	switch cause := cmp.Or(m.frozen(), obstacle(m)); {
	case cause != "":
		return cause
	case m.wantsMaintenance() || m.record.Maintenance:
		return "its Host is in maintenance"
	case m.record.Step == hostcare.Waiting && (m.record.Blocked || s.Now.Before(m.record.Since.Add(drainPause))):
		return m.record.Detail
	case !machines.Available(m.Machine):
		return "it is not available"
	case conditions.HasStatus(m.host.Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionFalse):
		return "its Host does not answer"
	case !s.run.AllowOutage && s.isSingleControlPlane(m):
		return "it is the only control plane, so the API would stop; accept that with spec.reboots.allowOutage of a policy, or with --allow-outage"
	}
	return overBudget(s, m)
}

// overBudget allows one unavailable Machine in a group, or maxUnavailable of a MachineDeployment, as updates in place do.
func overBudget(s state, m member) string {
	var missing []string
	for _, other := range s.Machines {
		if other != m.Machine && groupOf(other) == groupOf(m.Machine) && !machines.Available(other) {
			missing = append(missing, other.Name)
		}
	}
	if len(missing) < max(s.MaxUnavailable[m.Labels[clusterv1.MachineDeploymentNameLabel]], 1) {
		return ""
	}
	return fmt.Sprintf("Machine %s is not available", slices.Min(missing))
}

func groupOf(machine *clusterv1.Machine) string {
	if machines.IsControlPlane(machine) {
		return clusterv1.MachineControlPlaneLabel
	}
	return cmp.Or(machine.Labels[clusterv1.MachineDeploymentNameLabel], machine.Labels[clusterv1.MachineSetNameLabel])
}
