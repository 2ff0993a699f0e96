// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// maxRefusals ends a task whose writes are refused, as by a webhook, while that still costs nothing.
const maxRefusals = 6

// fromBackup is the cause for which a withdrawn task stops.
const fromBackup = "it has returned from a backup of the management cluster, and gives up no data without a new request"

// Plan decides the next step of a task.
func Plan(snapshot Snapshot) plan.Plan[storagev1.VolumeTaskStatus] {
	s := newState(snapshot)
	decided := s.decide()
	status := s.status(decided.Outcome)
	if status.Blocked && decided.Outcome.Kind != plan.Blocked { // a write keeps failing, or a failed check is repeated
		decided.Outcome = plan.Block(storagev1.VolumeTaskBlockedReason, status.Message).Outcome
	}
	if !s.record.Step.Ended() || conditions.HasStatus(status.GetConditions(), storagev1.PodsStoppedCondition, metav1.ConditionTrue) {
		decided = decided.RecheckAt(plan.Earliest(decided.Recheck, s.Now.Add(s.pollInterval())))
	}
	return plan.New(decided, status)
}

// pollInterval is short while the application is stopped.
func (s *state) pollInterval() time.Duration {
	switch step := s.record.Step; {
	case step == volumetasks.Stopping, step == volumetasks.Switching, step == volumetasks.Reverting, step == volumetasks.Starting && s.record.Ready.IsZero():
		return min(max(s.age()/40, 200*time.Millisecond), 2*time.Second)
	case step == volumetasks.Finishing && s.stopsPods(): // the process may be closing
		return time.Second
	default:
		return min(max(s.age()/10, time.Second), 10*time.Second)
	}
}

func hold(s Snapshot) *plan.Decision {
	if paused, why := lifecycle.Paused(s.Cluster, s.Task); paused {
		return new(plan.Wait(clusterv1.PausedReason, why))
	}
	return precedence.Hold(precedence.VolumeTask, s.Cluster)
}

func (s *state) decide() plan.Decision {
	step, held := s.record.Step, hold(s.Snapshot)
	over := step.Ended() || !volumes.Applies(s.Cluster) || s.canceled() && (step == volumetasks.Checking || step == volumetasks.Unknown)
	switch {
	case s.Job.Running && (held != nil || over):
		return *s.cancelJob()
	case held != nil && s.mayBeDetached() && !over && step != volumetasks.Cleaning && s.record.Ready.IsZero():
		return *s.block("its Pods may be stopped, and it cannot continue: %s", held.Outcome.Message)
	case held != nil:
		return *held
	case over && slices.Contains(s.Task.Finalizers, storagev1.VolumeTaskFinalizer):
		return *s.act("", plan.RemoveFinalizer(kind, s.Task, storagev1.VolumeTaskFinalizer, "it has ended"))
	case step.Ended():
		return plan.Converge(string(step))
	case over:
		return *s.block("the task or Cluster %s is deleted, or that does not exist", s.spec.ClusterName)
	case step == volumetasks.Unknown:
		return *s.block("%s; delete the task, and if its claim is Lost, follow docs/guides/volumes.md#interruptions", s.record.Problem)
	case step == volumetasks.Checking && s.withdrawn():
		return *s.block("%s; ask again if you still want that, or end it with: %s", fromBackup, s.command("cancel"))
	case !s.Workload.OK():
		return *s.wait("the cluster does not answer: %s", s.Workload.Err)
	case s.strangeVolume() != "":
		return *s.block("PersistentVolume %s in its record is no local volume of its claim; remove the finalizer of the task, and delete it", s.strangeVolume())
	}
	return *map[volumetasks.Step]func() *plan.Decision{
		volumetasks.Checking: s.check, volumetasks.Copying: s.copy, volumetasks.Stopping: s.stop, volumetasks.Finishing: s.finish,
		volumetasks.Switching: s.exchange, volumetasks.Starting: s.start, volumetasks.Cleaning: s.clean, volumetasks.Reverting: s.revert,
	}[step]()
}

// first returns the first decision that is not nil.
func first(parts ...func() *plan.Decision) *plan.Decision {
	for _, part := range parts {
		if decided := part(); decided != nil {
			return decided
		}
	}
	return nil
}

// act returns nil without actions.
func (s *state) act(message string, actions ...plan.Action) *plan.Decision {
	if len(actions) == 0 {
		return nil
	}
	return new(plan.Act(string(s.record.Step), message, actions...))
}

func (s *state) wait(format string, values ...any) *plan.Decision {
	return new(plan.Wait(string(s.record.Step), fmt.Sprintf(format, values...)))
}

func (s *state) block(format string, values ...any) *plan.Decision {
	return new(plan.Block(storagev1.VolumeTaskBlockedReason, fmt.Sprintf(format, values...)))
}

// save fails if another process has changed the record, so a task either switches or reverts.
func (s *state) save(reason string) *plan.Decision {
	return s.act("", inplace.Swap(kind, s.Task, volumetasks.RecordAnnotation, records.Encode(s.record), reason))
}

func (s *state) advance(step volumetasks.Step) *plan.Decision {
	next := *s
	next.record.Step, next.record.Since = step, s.now()
	return s.act("", next.save("its next step is "+string(step)).Actions...)
}

func (s *state) fail(format string, values ...any) *plan.Decision {
	s.record.Problem = records.Short(fmt.Sprintf(format, values...))
	s.record.Ready = time.Time{}
	return s.advance(volumetasks.Reverting)
}

func (s *state) operate(run volumetasks.Run) plan.Operate {
	run.Owner, run.Spec, run.Record = plan.RefTo(kind, s.Task), s.spec, s.record
	run.Scheduled = s.isScheduled()
	run.Accepted = volumetasks.Accepts(s.Task)
	return plan.Operate{System: volumetasks.System, Operation: run, Reason: "its step is " + string(s.record.Step), NoEvent: true}
}

func (s *state) cancelJob() *plan.Decision {
	return s.act("", s.operate(volumetasks.Run{Verb: volumetasks.Cancel}))
}

// await starts a job and follows it; nil when s.Job has its result.
func (s *state) await(run volumetasks.Run, loss plan.Loss, doing string) *plan.Decision {
	switch same := s.Job.Verb == run.Verb && s.Job.Inputs == run.Inputs; {
	case !same && s.Job.Running:
		return s.cancelJob()
	case !same:
		return s.act(doing, s.operate(run).Taking(loss))
	case !s.Job.Running:
		return nil
	case s.Job.Compiling:
		return s.wait("compiling restic, which takes a minute or two at its first use")
	}
	return new(s.wait("%s", doing).AsPlanned()) // a copy takes as long as its size requires
}
