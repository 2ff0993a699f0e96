// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// missingFor is how long after its end a task misses Pods that do not exist. A user may have scaled their owner down.
const missingFor = time.Hour

func (s *state) status(outcome plan.Outcome) storagev1.VolumeTaskStatus {
	r, last := s.record, s.Task.Status
	status := storagev1.VolumeTaskStatus{
		Step: string(r.Step), Blocked: outcome.Kind == plan.Blocked, Message: outcome.Message, Warning: cmp.Or(s.aloneWarning(), r.Warning), Bytes: r.Bytes(),
		Source: storagev1.Place{Machine: r.Source.Machine, Node: r.Source.Node}, Target: storagev1.Place{Machine: r.Target.Machine, Node: r.Target.Node},
	}
	if s.Job.Running {
		status.BytesDone = s.Job.Done
	}
	switch {
	case r.Step == volumetasks.Succeeded:
		status.Message, status.Warning = s.summary(), cmp.Or(r.Problem, s.aloneWarning())
	case r.Step == volumetasks.Failed:
		status.Message = r.Problem
	case s.LastFailure != nil:
		status.Blocked, status.Message = s.LastFailure.Count >= maxRefusals, records.Short(s.LastFailure.Message)
	case status.Step == last.Step && (status.Message == "" || last.Blocked && s.Job.Running && s.Job.Err != ""): // a repeated check ends no alert
		status.Blocked, status.Message = last.Blocked, last.Message
	}
	if status.Blocked && r.Step == volumetasks.Checking {
		status.ClaimWithData = cmp.Or(s.withData, s.Job.WithData)
	}
	status.Conditions = new(conditions.Update(last.GetConditions(), s.Task.Generation, s.Now, s.succeeded(status), s.podsStopped()))
	return status
}

func (s *state) succeeded(status storagev1.VolumeTaskStatus) metav1.Condition {
	const name = storagev1.SucceededCondition
	switch step := s.record.Step; {
	case step == volumetasks.Succeeded:
		return conditions.True(name, storagev1.TaskSucceededReason, "")
	case step == volumetasks.Failed && s.record.Switched:
		return conditions.False(name, storagev1.TaskFailedAfterSwitchReason, status.Message)
	case step == volumetasks.Failed:
		return conditions.False(name, storagev1.TaskFailedReason, status.Message)
	case status.ClaimWithData != "":
		return conditions.Unknown(name, storagev1.ClaimHasDataReason, status.Message)
	case status.Blocked:
		return conditions.Unknown(name, storagev1.VolumeTaskBlockedReason, status.Message)
	}
	return conditions.Unknown(name, status.Step, "")
}

func (s *state) podsStopped() metav1.Condition {
	const name = storagev1.PodsStoppedCondition
	none, claim := conditions.False(name, storagev1.NoPodStoppedReason, ""), s.spec.Claim
	switch step := s.record.Step; {
	case s.record.Stopped.IsZero(), step.Ended() && !missesPods(s.Task, s.Now):
		return none
	case !s.Workload.OK() || s.live.Nodes == nil:
		return *cmp.Or(conditions.Find(s.Task.Status.GetConditions(), name), &none)
	case s.holdsPods():
		return conditions.True(name, storagev1.PodsHeldReason, "The Pods of the claim "+claim+" are stopped for a last pass")
	case !s.record.Ready.IsZero() && step != volumetasks.Starting, len(s.readyPods("")) >= s.record.Pods, !s.hasClaims():
		return none
	}
	if waiting := slices.DeleteFunc(slices.Clone(s.users), serves); len(waiting) > 0 {
		return conditions.True(name, storagev1.PodsNotReadyReason, fmt.Sprintf("Pod %s of the claim %s is not ready since its stop", waiting[0].Name, claim))
	} else if s.record.Step.Ended() && s.age() > missingFor {
		return none
	}
	return conditions.True(name, storagev1.PodsMissingReason, "A Pod of the claim "+claim+" was not created again after its stop; see the events of its owner")
}

// holdsPods is true while the Pods need the task for their start.
func (s *state) holdsPods() bool {
	switch s.record.Step {
	case volumetasks.Stopping, volumetasks.Finishing, volumetasks.Switching:
		return true
	case volumetasks.Starting:
		return s.unlock(s.startingSide()) != nil
	case volumetasks.Reverting:
		return s.unlock(oldCopy) != nil
	}
	return false
}

// missesPods reports whether a task that has ended still has to look for its Pods.
func missesPods(task *storagev1.VolumeTask, now time.Time) bool {
	record := volumetasks.RecordOf(task)
	if last := conditions.Find(task.Status.GetConditions(), storagev1.PodsStoppedCondition); last != nil {
		return last.Status == metav1.ConditionTrue
	}
	return !record.Stopped.IsZero() && record.Ready.IsZero() && now.Sub(record.Since) < missingFor
}

func (s *state) summary() string {
	r := s.record
	var claims []string
	for _, v := range r.Volumes {
		claims = append(claims, strings.TrimSuffix(fmt.Sprintf("%s as %.8s", v.Claim(), v.Backup), " as "))
	}
	subject := fmt.Sprintf("%s (%s)", plan.JoinFirst(claims, 10, ", "), volumes.Size(r.Bytes()))
	text := map[storagev1.Action]string{
		storagev1.Move:    fmt.Sprintf("Moved %s to Machine %s", subject, r.Target.Machine),
		storagev1.Backup:  fmt.Sprintf("Saved and verified %s with the consistency %s", subject, r.Consistency),
		storagev1.Restore: fmt.Sprintf("Restored %s on Machine %s from backup %.8s of %s", subject, r.Target.Machine, r.From.ID, r.From.Time.Format(time.RFC3339)),
		storagev1.Drill:   "The drill of " + s.spec.Claim + " has passed",
		storagev1.Prune:   "Applied the retention to " + s.spec.Claim,
	}[s.spec.Action]
	if r.InsteadOf != "" {
		text += fmt.Sprintf(" instead of %s, because Node %s was not ready for new Pods", r.InsteadOf, r.Source.Node)
	}
	if len(r.Figures) > 0 {
		text += ": " + strings.Join(r.Figures, ", ")
	}
	if r.Problem != "" {
		text += "; but " + r.Problem
	}
	return text
}
