// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// startTimeout is how long Pods may take before a task asks for a person.
const startTimeout = 5 * time.Minute

// giveUp returns nil unless a task that has not switched must end.
func (s *state) giveUp() *plan.Decision {
	switch {
	case s.canceled() || s.spec.Revert:
		return s.fail("it was canceled")
	case s.LastFailure != nil && s.LastFailure.Count >= maxRefusals:
		return s.fail("%s", s.LastFailure.Message)
	}
	copying := s.record.Step == volumetasks.Copying
	for _, v := range s.record.Volumes {
		live, claim := s.liveVolume(v), s.liveClaim(v)
		attached, detached := v.Old.UID != "" && (copying || !s.stopsPods()), s.record.Step == volumetasks.Finishing && s.stopsPods()
		switch {
		case copying && v.Old.Spec.ClaimRef.UID == "" && named(s.live.Claims, v.Old.Spec.ClaimRef.Name) == nil: // lock creates it
		case claim == nil || claim.DeletionTimestamp != nil && s.stopsPods():
			return s.fail("the claim %s was deleted, or has got another volume", v.Claim())
		case live == nil && attached, live != nil && (detached || live.UID != v.Old.UID):
			return s.fail("PersistentVolume %s has changed meanwhile; try again", v.Old.Name)
		case !copying && !s.isBackup() && s.keeper(v, newCopy) == nil:
			return s.fail("the new copy of %s was given up", v.Claim())
		}
	}
	return nil
}

func (s *state) copy() *plan.Decision {
	if decided := first(s.giveUp, s.lock, s.keepCopies); decided != nil {
		return decided
	}
	if s.record.Consistency == storagev1.ConsistencyNone {
		return s.advance(volumetasks.Finishing)
	}
	if running := s.pass(volumetasks.Run{Verb: volumetasks.FirstPass}, "first pass"); running != nil {
		return running
	}
	if s.isBackup() && len(s.users) > 0 && s.wantedConsistency() == storagev1.ConsistencyCommands { // it had no Pod at first
		s.record.Consistency = storagev1.ConsistencyCommands
	}
	if !s.stopsPods() {
		return s.advance(volumetasks.Finishing)
	}
	// The pass may have taken hours.
	if _, refusal := s.targets(); refusal != "" {
		return s.fail("%s", refusal)
	}
	if s.spec.Action == storagev1.Move && s.companion() != nil {
		return s.fail("its Pods have got another local claim; try again")
	}
	if refused := first(s.checkSource, s.checkBudgets); refused != nil && refused.Outcome.Kind == plan.Blocked {
		return s.fail("%s", refused.Outcome.Message)
	} else if refused != nil {
		return refused
	}
	s.record.Pods, s.record.Stopped = max(s.podsToReturn(), min(s.record.Pods, len(s.users))), s.Now.UTC().Truncate(time.Millisecond)
	return s.advance(volumetasks.Stopping)
}

// pass returns nil after a success.
func (s *state) pass(run volumetasks.Run, name string) *plan.Decision {
	if s.isRestore() || s.record.Consistency == storagev1.ConsistencyNone {
		name = "transfer"
	}
	if running := s.await(run, plan.Nothing, name+" to "+cmp.Or(s.record.Target.Machine, "the store")); running != nil {
		return running
	}
	if s.Job.Err != "" {
		return s.fail("%s", s.Job.Err)
	}
	s.record.Figures = append(s.record.Figures, fmt.Sprintf("%s %s in %s", name, volumes.Size(s.Job.Sent), s.Job.Took.Round(10*time.Millisecond)))
	return nil
}

func (s *state) stop() *plan.Decision {
	if decided := first(s.giveUp, s.keepBarePods); decided != nil {
		return decided
	}
	placed := where(s.users, isPlaced)
	for _, pod := range placed {
		switch overdue := pod.DeletionTimestamp != nil && s.Now.Sub(pod.DeletionTimestamp.Time) > startTimeout; {
		case !s.isRestore() && !s.isReady(pod.Spec.NodeName):
			return s.fail("Node %s is not ready, so Pod %s may still write", pod.Spec.NodeName, pod.Name)
		case overdue, lifecycle.Created(pod).Sub(s.record.Since) > startTimeout && s.liveVolume(s.record.Volumes[0]) == nil && !serves(pod):
			return s.fail("Pod %s does not stay stopped; check its finalizers, its kubelet, and a nodeName in its template", pod.Name)
		}
	}
	// The engine repeats an eviction that a budget refuses, and reports no failure.
	if !s.record.Forced && s.age() > 30*time.Second && (s.checkBudgets() != nil || s.record.Forced) {
		return s.fail("a PodDisruptionBudget no longer allows the stop of its Pods")
	}
	var actions []plan.Action
	for _, v := range s.record.Volumes {
		actions = append(actions, s.detach(s.liveVolume(v), "no Pod may start until the last pass has ended")...)
	}
	return cmp.Or(s.act("", actions...), s.stopPods(placed, s.isRestore()), s.advance(volumetasks.Finishing))
}

func (s *state) finish() *plan.Decision {
	if decided := s.giveUp(); decided != nil {
		return decided
	}
	if !s.isRestore() {
		run, problem := s.lastPass()
		if problem != "" {
			return s.fail("%s", problem)
		}
		if running := s.pass(run, "last pass"); running != nil && len(running.Actions) == 0 && s.stopsPods() && s.age() > 3*startTimeout {
			return s.block("its Pods are stopped, and the last pass takes long; it continues, unless you run: %s", s.command("cancel"))
		} else if running != nil {
			return running
		}
	}
	if s.record.Switched = !s.isBackup(); s.isBackup() {
		s.record.Saved = s.Job.Ended.Add(-s.Job.Took).UTC().Truncate(time.Millisecond)
		for i := range s.record.Volumes {
			s.record.Volumes[i].Backup = s.Job.Backups[i]
		}
	}
	if !s.stopsPods() {
		return s.advance(volumetasks.Cleaning)
	}
	return s.advance(volumetasks.Starting)
}

func (s *state) start() *plan.Decision {
	if s.spec.Revert && s.hasWayBack() {
		if unconfirmed := s.confirm(oldCopy); unconfirmed == nil {
			return s.fail("it was reverted")
		} else if !s.confirmationFailed(unconfirmed) {
			return unconfirmed
		}
		return cmp.Or(s.attach(newCopy), s.startBarePods(), s.keepBoth("it cannot be reverted: "+s.Job.Err))
	}
	side := newCopy
	if s.isBackup() {
		side = oldCopy
	}
	waiting := s.resume(side)
	if waiting != nil && len(waiting.Actions) > 0 {
		return waiting
	}
	switch waiting = cmp.Or(waiting, s.awaitPods(s.place(side).Node), s.confirmCopy()); {
	case waiting == nil && s.record.Pods > 0:
		s.record.Figures = append(s.record.Figures, fmt.Sprintf("Pods ready after %s", s.Now.Sub(s.record.Stopped).Round(100*time.Millisecond)))
	case waiting == nil:
	case s.canceled() && !s.isBackup():
		return s.keepBoth("it was canceled after the switch")
	case s.spec.Revert:
		return s.keepBoth("it cannot be reverted, because the old copy or its Machine is not available")
	case s.age() < startTimeout && !s.canceled(), len(waiting.Actions) > 0:
		return waiting
	case !s.hasWayBack():
		return s.block("%s; to end the task and keep both copies, run: %s", waiting.Outcome.Message, s.command("cancel"))
	case !s.isBackup():
		return s.block("%s; to return to the old copy and lose the writes since the switch, run: %s --revert; without that flag, both copies stay",
			waiting.Outcome.Message, s.command("cancel"))
	default:
		s.record.Problem = "the task has given up " + waiting.Outcome.Message
	}
	return s.advance(volumetasks.Cleaning)
}

// hasWayBack is false if the new copy may be the only one.
func (s *state) hasWayBack() bool {
	return s.isBackup() || !slices.ContainsFunc(s.record.Volumes, func(v volumetasks.Volume) bool {
		return v.Old.UID != "" && (s.keeper(v, oldCopy) == nil || !s.isReady(s.record.Source.Node))
	})
}

// confirmCopy returns nil if the target still has a copy that no Pod proves. The last pass may have been long ago.
func (s *state) confirmCopy() *plan.Decision {
	if s.isBackup() || s.record.Pods > 0 {
		return nil
	}
	return s.confirm(newCopy)
}

func (s *state) confirmationFailed(unconfirmed *plan.Decision) bool {
	return len(unconfirmed.Actions) == 0 && !s.Job.Running
}

// confirm returns nil if the agent has just seen a copy, or if there never was one. Nodes and Pods stay ready for a while after their machine has died.
func (s *state) confirm(of side) *plan.Decision {
	if s.isBackup() || s.manifest(s.record.Volumes[0], of) == nil {
		return nil
	}
	run := volumetasks.Run{Verb: map[side]volumetasks.Verb{oldCopy: volumetasks.ConfirmOld, newCopy: volumetasks.ConfirmNew}[of], Inputs: string(s.record.Step)}
	switch running := s.await(run, plan.Nothing, fmt.Sprintf("checking the %s copy", of)); {
	case running != nil:
		return running
	case s.Now.Sub(s.Job.Ended) > preparedFor:
		return s.act("", s.operate(run))
	case s.Job.Err != "":
		return s.wait("%s", s.Job.Err)
	}
	return nil
}

// resume lets the Pods start on one of the copies; nil when nothing is left to do for that.
func (s *state) resume(on side) *plan.Decision {
	// A scheduler with an old cache has placed these, and they cannot mount the volume.
	misplaced := where(s.users, func(pod *corev1.Pod) bool {
		return isPlaced(pod) && pod.Spec.NodeName != s.place(on).Node && !serves(pod)
	})
	return first(func() *plan.Decision { return s.attach(on) }, s.startBarePods, func() *plan.Decision { return s.stopPods(misplaced, false) }, s.awaitBinding)
}

func (s *state) clean() *plan.Decision {
	if !s.isBackup() {
		for _, v := range s.record.Volumes {
			if volumes.FolderOf(s.liveVolume(v)) != v.Folder {
				return s.keepBoth("PersistentVolume " + v.Old.Name + " has changed after the switch")
			}
		}
		if !s.isReady(s.record.Target.Node) && s.Job.Verb != volumetasks.RemoveOld && s.keeper(s.record.Volumes[0], oldCopy) != nil {
			return s.keepBoth("Machine " + s.record.Target.Machine + " has failed after the switch")
		}
		return cmp.Or(s.removeCopies(oldCopy), s.end(volumetasks.Succeeded))
	}
	if s.canceled() {
		return s.fail("it was canceled")
	}
	if running := cmp.Or(s.dropKeepers(), s.await(volumetasks.Run{Verb: volumetasks.Publish}, plan.Nothing, "verifying the backup")); running != nil {
		return running
	}
	if s.record.Problem = records.Short(cmp.Or(s.Job.Err, s.record.Problem, s.Job.Warning)); s.Job.Err != "" {
		return s.end(volumetasks.Failed)
	}
	return s.end(volumetasks.Succeeded)
}

func (s *state) revert() *plan.Decision {
	for _, v := range s.record.Volumes {
		live := s.liveVolume(v)
		switch folder := volumes.FolderOf(live); {
		case live == nil && s.record.Switched:
			if stopping := s.stopPods(where(s.users, isPlaced), true); stopping != nil {
				return stopping
			}
		case live != nil && folder == v.Folder && s.record.Switched:
			return s.act("", s.detach(live, "a user has given the new copy up")...)
		case live != nil && folder == v.Folder: // the record is from a backup of the management cluster
			return s.keepBoth(s.record.Problem)
		}
	}
	if waiting := s.resume(oldCopy); waiting != nil && !s.record.Stopped.IsZero() &&
		(len(waiting.Actions) > 0 || s.age() < startTimeout && s.isReady(s.record.Source.Node)) {
		return waiting
	}
	return cmp.Or(s.removeCopies(newCopy), s.deleteNewClaim(), s.end(volumetasks.Failed))
}

func (s *state) end(step volumetasks.Step) *plan.Decision {
	return cmp.Or(s.dropKeepers(), s.forgetBarePods(), s.advance(step))
}
