// SPDX-License-Identifier: Apache-2.0

package hostreboot

import (
	"cmp"
	"fmt"
	"time"

	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// reboot takes one Machine through its steps.
func reboot(s state, m member) plan.Decision {
	switch record := m.record; {
	case !s.owns(m) && !isAtWork(m), record.Step == hostcare.Waiting && !s.awaits(s.run, m):
		return m.write(hostcare.Record{}, "its reboot is not wanted any more")
	case s.owns(m) && s.run.Stopped != "" && record.SuspendsRepair(): // the process has ended between the two writes
		return fail(s, m, s.run.Stopped)
	case record.In(hostcare.Asking, hostcare.Admitted) && cmp.Or(s.Closed, rebootObstacle(s, m)) != "":
		return m.write(hostcare.Record{}, "its reboot has to wait")
	case record.Step == hostcare.Admitted:
		return drainIfAdmitted(s, m)
	case record.Step == hostcare.Draining && record.Blocked: // the Machine's controller removes the record when the drain can end
		record.Step = hostcare.Waiting
		return m.write(record, "its drain cannot end, so other hosts reboot first")
	case record.Step == hostcare.Draining && m.age > drainTimeout+time.Duration(ptr.Deref(m.Spec.Deletion.NodeDrainTimeoutSeconds, 0))*time.Second:
		record = record.At(hostcare.Waiting, s.Now)
		record.Detail = fmt.Sprintf("its drain is repeated after %s: %s", record.Since.Add(drainPause).Format(time.RFC3339), drainObstacle(m))
		return m.write(record, "its drain takes too long, so other hosts reboot first")
	case record.Step == hostcare.Drained:
		return patch(s, m)
	case record.In(hostcare.Stopping, hostcare.Away):
		return boot(s, m)
	case record.Step == hostcare.Verifying && notBack(m) == "":
		return s.advance(m, hostcare.Returning, "its Node is Ready")
	case record.Step == hostcare.Verifying:
		return within(s, m, readyTimeout, "has rebooted, but does not work", notBack(m))
	case record.Step == hostcare.Returning && isInService(m) && m.Report.OK():
		return finish(s, m)
	case record.Step == hostcare.Returning:
		return within(s, m, readyTimeout, "has rebooted, but does not work", cmp.Or(notBack(m), "Machine "+m.Name+" is not Ready"))
	case record.Step == hostcare.Failed && s.run.Stopped == "":
		return retry(s, m)
	}
	return m.wait()
}

// drainObstacle has no offer to stop a Pod, which would only return without the cordon.
func drainObstacle(m member) string {
	if pod, offered := drains.Offered(outcomes.In(m.Status.Conditions)); offered {
		return "a PodDisruptionBudget does not allow the eviction of " + pod.String()
	}
	return m.record.Detail
}

// isAtWork reports whether a host may be patching or rebooting, which a cancellation does not interrupt.
func isAtWork(m member) bool {
	if m.record.Step == hostcare.Drained {
		return !m.Report.OK() || m.Report.Value.Patch == hostcare.PatchRunning
	}
	return m.record.MayBeOff() || m.record.Step == hostcare.Returning
}

func patch(s state, m member) plan.Decision {
	const unpatched = "has not completed its patch command"
	switch report := m.Report.Value; {
	case !m.Report.OK():
		return within(s, m, patchTimeout, "does not answer", m.Report.Err)
	case m.record.BootID != "" && report.BootID != m.record.BootID: // its shutdown was slow, and the answer to the request was lost
		return s.advance(m, hostcare.Verifying, "its host has a new boot ID")
	case report.Patch == hostcare.PatchRunning:
		return within(s, m, patchTimeout, unpatched, "the patch command is running")
	case report.Patch == hostcare.PatchFailed:
		return fail(s, m, fmt.Sprintf("the patch command failed on Host %s: %s", m.host.Name, report.Problem))
	case lostCordon(m):
		return s.advance(m, hostcare.Draining, "its Node has lost its cordon")
	case report.Busy != "":
		return within(s, m, patchTimeout, "is still busy", report.Busy)
	case report.Patch == hostcare.PatchSucceeded || s.run.Secret == "":
	case !s.Patch.OK() || m.age > readyTimeout && (s.LastFailure != nil || m.age > patchTimeout): // a package manager may have delayed it
		return within(s, m, readyTimeout, unpatched, cmp.Or(s.Patch.Err, m.record.Detail, "it does not start"))
	default:
		return s.operate(m, hostcare.Patch{On: m.on(), ID: m.record.PatchID(), Command: s.Command}, "it is drained", m.wait())
	}
	record := m.record.At(hostcare.Stopping, s.Now)
	record.BootID = m.Report.Value.BootID
	if machines.IsControlPlane(m.Machine) {
		record.Step = hostcare.HandingOver
	}
	return m.write(record, "it is ready for its reboot")
}

// usualBoot is the time for which a silent host is no reason to show the advice of a failed connection.
const usualBoot = 5 * time.Minute

func boot(s state, m member) plan.Decision {
	bootTimeout := cmp.Or(time.Duration(s.run.BootSeconds)*time.Second, hostcare.BootTimeout)
	switch {
	case !m.Report.OK() && m.record.Step == hostcare.Away && m.age < min(usualBoot, bootTimeout):
		return hostcare.Stay(m, "it is restarting")
	case !m.Report.OK():
		return within(s, m, bootTimeout, "has not returned from its reboot", m.Report.Err)
	case m.Report.Value.BootID != m.record.BootID:
		return s.advance(m, hostcare.Verifying, "its host has a new boot ID")
	case m.Report.Value.Busy != "": // the agent has refused the reboot, or would
		return s.advance(m, hostcare.Drained, m.Report.Value.Busy)
	case m.record.Step == hostcare.Away:
		return within(s, m, bootTimeout, "has not rebooted", "it still has its old boot ID")
	case s.permissionExpired(m) && s.LastFailure.OfOperation(hostcare.Reboot{}):
		return fail(s, m, fmt.Sprintf("Host %s cannot be rebooted: %s", m.host.Name, s.LastFailure.Message))
	case s.permissionExpired(m), lostCordon(m):
		return s.advance(m, hostcare.Drained, "its reboot was delayed, so its checks are repeated")
	}
	return s.operate(m, hostcare.Reboot{On: m.on(), BootID: m.record.BootID}, "it is drained", s.advance(m, hostcare.Away, "its host reboots"))
}

// within stays in a step until its deadline.
func within(s state, m member, limit time.Duration, failure, detail string) plan.Decision {
	if m.age > limit {
		return fail(s, m, fmt.Sprintf("Host %s %s after %s: %s", m.host.Name, failure, limit, detail))
	}
	return hostcare.Stay(m, detail)
}

// fail stops the Run first, because a repair may delete the Machine after the second write.
func fail(s state, m member, problem string) plan.Decision {
	if !s.owns(m) {
		return m.write(hostcare.Record{}, problem)
	}
	run, record := s.run, m.record.At(hostcare.Failed, s.Now)
	run.Stopped, run.Waiting = records.Short(problem), ""
	record.Detail = run.StopMessage(s.Cluster)
	return plan.Act(hostcare.StoppedReason, "", append(s.writeRun(run, problem).Actions, hostcare.Write(m, record, problem))...)
}

// retry does not reboot a host again that has returned late.
func retry(s state, m member) plan.Decision {
	const reason = "a user asks for another attempt"
	record := m.record
	if record.Attempt >= s.run.Attempt {
		return m.wait() // the cache does not show the stop yet
	}
	record.Attempt = s.run.Attempt
	if record.BootID != "" && (!m.Report.OK() || m.Report.Value.BootID != record.BootID) {
		return m.write(record.At(hostcare.Away, s.Now), reason)
	}
	if cause := cmp.Or(s.Closed, obstacle(m)); cause != "" {
		return hostcare.Stay(m, "the next attempt has to wait: "+cause)
	}
	record.BootID = ""
	return begin(s, m, record, reason)
}

func finish(s state, m member) plan.Decision {
	last := hostcare.Last{Run: m.record.Run, Time: s.Now.UTC().Truncate(time.Second), StillAsks: m.Report.Value.RebootRequired}
	done := hostcare.Write(m, hostcare.Record{}, "its host has rebooted")
	done.Operations = append(done.Operations, inplace.SetAnnotation(m, hostcare.RebootedAnnotation, records.Encode(last)))
	return plan.Act(hostcare.RebootingReason, "", done)
}

// hasStoppedAsking trusts neither a lost status, nor one from the time of the reboot.
func hasStoppedAsking(s state, m member) bool {
	last := hostcare.LastOf(m)
	return last.StillAsks && !m.asks() && m.host.Status.System.Architecture != "" && !s.Now.Before(last.Time.Add(policyPause))
}

func forgetRequest(m member) plan.Decision {
	last := hostcare.LastOf(m)
	last.StillAsks = false
	return plan.Act(hostcare.RebootingReason, "",
		inplace.Swap(machineKind, m, hostcare.RebootedAnnotation, records.Encode(last), "its host does not ask for a reboot any more"))
}
