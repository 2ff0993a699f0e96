// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	name = "machineheal"
	// A part that breaks more often than this within limitPeriod has a cause that a repair does not remove.
	maxStarts, maxRebuilds = 5, 2
	limitPeriod            = 24 * time.Hour
	// startDelay leaves time to an administrator who restarts a service, or moves a manifest away and back.
	startDelay = 20 * time.Second

	minPollInterval, maxPollInterval = 3 * time.Second, time.Minute
)

// patience limits each step, because a rebuild holds the replacement of all control planes.
var patience = map[healing.Step]time.Duration{
	healing.Requested: time.Minute, healing.Starting: time.Minute, healing.Removing: 3 * time.Minute,
	healing.Joining: 15 * time.Minute, healing.Verifying: 6 * time.Minute, healing.Fetching: 2 * time.Minute, healing.Testing: 2 * time.Minute,
}

var machineKind = clusterv1.GroupVersion.WithKind(clusterv1.MachineKind)

// Status is empty, because the Machines have the conditions.
type Status struct{}

// Plan takes one step for one Machine, so that the next step sees its result. An action that has failed delays no other Machine.
func Plan(snapshot Snapshot) plan.Plan[Status] {
	s := newState(snapshot)
	var marks, step []plan.Action
	var recheck time.Time
	for _, m := range s.Machines {
		if mark := machines.ApplyConditions(m.Machine, s.conditionsOf(m), s.Now, name, "parts", "the state of its parts has changed"); mark != nil {
			marks = append(marks, mark)
		}
		if next := s.next(m); len(next) > 0 && (step == nil || slices.ContainsFunc(step, s.LastFailure.Of)) {
			step = next
		}
		recheck = plan.Earliest(recheck, m.KeepAt, s.nextPoll(m))
	}
	if at := slices.IndexFunc(s.Machines, func(m Machine) bool { return m.Unkept }); at >= 0 && step == nil && !restore.InProgress(s.Cluster) {
		keep := healing.Keep{Machine: plan.RefTo(machineKind, s.Machines[at]), Stamp: healing.Stamp(s.Machines[at].Machine)}
		step = []plan.Action{plan.Operate{System: healing.System, Operation: keep, Reason: "so that a deleted one can return", NoEvent: true}}
	}
	// A first record tests the version of its Machine, so it goes before the conditions. An operation may fail, so it follows them.
	actions := slices.Concat(marks, step)
	if len(step) > 0 && step[0].Verb() != "operate" {
		actions = step
	}
	if len(actions) > 0 {
		return plan.New(plan.Act(healing.RepairingReason, "", actions...), Status{})
	}
	return plan.New(s.withoutStep().RecheckAt(recheck), Status{})
}

// withoutStep is Blocked for a repair that is held, unless a user has asked for another way.
func (s state) withoutStep() plan.Decision {
	decided := plan.Converge("NoStepDue")
	for _, m := range s.Machines {
		inOtherHands := metav1.HasAnnotation(m.ObjectMeta, clusterv1.RemediateMachineAnnotation) || hostcare.RecordOf(m).Step != "" ||
			m.Host != nil && metav1.HasAnnotation(m.Host.ObjectMeta, hostsv1.MaintenanceAnnotation)
		switch list := s.conditionsOf(m); {
		case inOtherHands:
		case healing.NeedsUser(list):
			return plan.Block(list[0].Reason, "Machine "+m.Name+": "+list[0].Message).For(machineKind.Kind, m.Name)
		case healing.Held.Holds(list):
			decided = plan.Wait(list[0].Reason, "Machine "+m.Name+": "+list[0].Message).For(machineKind.Kind, m.Name)
		}
	}
	return decided
}

func (s state) nextPoll(m Machine) time.Time {
	switch from := m.suspectFrom(s.Now); {
	case m.Unsupported:
		return time.Time{}
	case !s.suspects(m):
		return from
	default:
		return s.Now.Add(min(minPollInterval+s.Now.Sub(from)/10, maxPollInterval))
	}
}

func (s state) next(m Machine) []plan.Action {
	switch record := m.record(); {
	case !record.Active():
		return s.begin(m)
	case record.Step == healing.Unknown:
		return nil
	case restore.InProgress(s.Cluster):
		return s.fail(m, "a restore of etcd has begun")
	case m.Unsupported || machines.Deleting(m.Machine):
		return s.fail(m, cmp.Or(m.obstacle(), m.Silence))
	case m.Report == nil || m.obstacle() != "":
		return s.wait(m, cmp.Or(m.obstacle(), "the machine does not answer: "+m.Silence))
	case record.Step == healing.Requested:
		return s.answerRequest(m)
	case record.Step == healing.Starting && s.hasPassed(m.Report.Expiry):
		return s.operate(m, m, healing.Verifying, "renew")
	case record.Step == healing.Starting && record.Restored && m.damage() != "":
		return s.operate(m, m, healing.Verifying, "restore", healing.Stamp(m.Machine))
	case record.Step == healing.Fetching && m.Report.NeedsBundle:
		return s.operate(m, m, "", "fetch")
	case record.Step == healing.Fetching:
		return write(m, record.At(healing.Starting, s.Now))
	case record.Step == healing.Testing:
		return s.test(m)
	case record.Step == healing.Starting:
		restart := record.ByUser && record.Cause == ""
		return s.operate(m, m, healing.Verifying, "start", healing.Stamp(m.Machine), fmt.Sprint(restart))
	case record.Step == healing.Removing:
		return s.remove(m)
	case record.Step == healing.Joining:
		return s.join(m)
	}
	return s.verify(m)
}

// begin starts a repair without a request.
func (s state) begin(m Machine) []plan.Action {
	found, record := s.findingOf(m), m.record().Next(s.Now)
	switch shown := m.condition(healing.Condition); {
	case found.reason == "" || found.refusal != "" || s.needsUser(m, found) != "":
		return nil
	case found.reason == healing.EtcdDamagedReason:
		record.Rebuilds = append(s.recent(record.Rebuilds), record.Since)
		return s.beginRebuild(m, record, found)
	case found.reason == healing.ServiceStoppedReason && machines.RemediationRequested(m.Machine):
		return nil // its provider restarts them, and then reboots
	case shown == nil || s.Now.Sub(shown.LastTransitionTime.Time) < startDelay:
		return nil
	}
	record.Starts = append(s.recent(record.Starts), record.Since)
	return s.beginStart(m, record, found)
}

func (s state) recent(times []time.Time) []time.Time {
	return slices.DeleteFunc(slices.Clone(times), func(at time.Time) bool { return s.Now.Sub(at) > limitPeriod })
}

// needsUser explains why a finding is repaired only on request; empty if it needs none.
func (s state) needsUser(m Machine, found finding) string {
	switch rebuilds := found.reason == healing.EtcdDamagedReason; {
	case found.reason == healing.ExpiredReason && slices.ContainsFunc(s.Machines, func(other Machine) bool { return renewsAll(other.record(), m.record()) }):
	case found.reason == healing.ExpiredReason:
		return "it renews the certificates of all control planes, and restarts their API servers"
	case found.reason == healing.FilesDamagedReason:
		return "it restarts containerd and the kubelet"
	case !m.Checked:
		return "no MachineHealthCheck repairs this Machine"
	case metav1.HasAnnotation(m.ObjectMeta, clusterv1.RemediateMachineAnnotation):
		return "a user has requested its replacement"
	case m.Host != nil && metav1.HasAnnotation(m.Host.ObjectMeta, hostsv1.MaintenanceAnnotation) && !rebuilds:
		return "its Host is in maintenance"
	case rebuilds && len(s.recent(m.record().Rebuilds)) >= maxRebuilds:
		return fmt.Sprintf("it was rebuilt %d times within a day, so check its disk", maxRebuilds)
	case rebuilds && s.memberOf(m).ID == 0 && !m.Report.Etcd.Parked && !s.wasRemovedByRebuild(m):
		return "a user may have removed it on purpose"
	case rebuilds:
	case m.Host == nil:
		return "only the services of hosts are started without a request"
	case len(s.recent(m.record().Starts)) >= maxStarts:
		return fmt.Sprintf("it was repaired %d times within a day", maxStarts)
	case slices.Contains(m.missing(), "etcd") && s.majorityRefusal(m) != "":
		return "a user may be restoring etcd"
	}
	return ""
}

// wasRemovedByRebuild is true if a recent rebuild explains a missing member, as when its machine has lost power right after the removal.
func (s state) wasRemovedByRebuild(m Machine) bool {
	return m.record().Interrupted && s.Now.Sub(m.record().Since) < limitPeriod
}

// renewsAll reports whether a user's request for one control plane extends to another, once: etcd has no quorum with a single renewed member.
func renewsAll(requested, other healing.Record) bool {
	return requested.Active() && requested.ByUser && requested.Renews && other.ID < requested.ID
}

func (s state) answerRequest(m Machine) []plan.Action {
	switch found, record := s.findingOf(m), m.record(); {
	case found.refusal != "":
		return s.wait(m, found.message+": "+found.refusal)
	case found.reason == healing.EtcdDamagedReason, found.reason == "" && record.Force:
		if refusal := s.rebuildRefusal(m); refusal != "" {
			return s.wait(m, refusal)
		}
		return s.beginRebuild(m, record, found)
	case s.unwell(m) == "":
		return s.finish(m)
	case record.Started:
		return s.wait(m, s.unwell(m))
	default:
		return s.beginStart(m, record, found)
	}
}

func (s state) beginStart(m Machine, record healing.Record, found finding) []plan.Action {
	record.Started, record.Cause, record.Renews = true, found.message, record.Renews || found.reason == healing.ExpiredReason
	record.Restored = record.ByUser && m.damage() != "" && found.reason != healing.ExpiredReason
	record.Replaces = record.Restored && len(m.Report.Damage.Edited) > 0
	if record.Replaces && found.reason != healing.FilesDamagedReason { // the user has come for another fault
		record.Cause = healing.Damage{Edited: m.Report.Damage.Edited}.String() + "; " + record.Cause
	}
	return write(m, record.At(healing.Starting, s.Now))
}

// verify notices damage that a stopped service has hidden.
func (s state) verify(m Machine) []plan.Action {
	found, record := s.findingOf(m), m.record()
	switch rebuilds := !record.Rebuild && (found.reason == healing.EtcdDamagedReason || found.reason == "" && record.Force); {
	case rebuilds && record.ByUser:
		return write(m, record.At(healing.Requested, s.Now))
	case record.ByUser && m.damage() != "" && !record.Restored: // after another repair, or one that began without the request
		return s.beginStart(m, record, finding{reason: healing.FilesDamagedReason, message: m.damage()})
	case record.Restored && m.Report.NeedsBundle && !record.Fetched:
		record.Fetched = true
		return write(m, record.At(healing.Fetching, s.Now))
	case rebuilds, found.reason != "" && s.Now.Sub(record.Since) > patience[healing.Starting]:
		return s.fail(m, found.message)
	case s.unwell(m) != "":
		return s.wait(m, s.unwell(m))
	}
	return s.finish(m)
}

// finish ends a repair. A Node can be Ready and start no Pod, so a user gets a proof.
func (s state) finish(m Machine) []plan.Action {
	record := m.record()
	if !record.ByUser || !m.Report.TestsPods {
		return write(m, record.At(healing.Done, s.Now))
	}
	record.Tested = true
	return write(m, record.At(healing.Testing, s.Now))
}

// test restarts the services once if the Pod fails on a machine that has seemed to work.
func (s state) test(m Machine) []plan.Action {
	switch record := m.record(); {
	case !m.Report.TestsPods: // its Node has no room
		record.Tested = false
		return write(m, record.At(healing.Done, s.Now))
	case !record.Started && s.LastFailure.Of(command(m, m, "test-pod")):
		return s.beginStart(m, record, finding{})
	}
	return s.operate(m, m, healing.Done, "test-pod")
}
