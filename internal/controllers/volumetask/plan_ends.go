// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

func (s *state) start() *plan.Decision {
	if s.spec.Revert && s.hasWayBack() {
		if unconfirmed := s.confirm(oldCopy); unconfirmed == nil {
			return s.fail("it was reverted")
		} else if !s.confirmationFailed(unconfirmed) {
			return unconfirmed
		}
		return cmp.Or(s.attach(newCopy), s.startBarePods(), s.keepBoth("it cannot be reverted: "+s.Job.Err))
	}
	side := s.startingSide()
	waiting := s.resume(side)
	if waiting != nil && len(waiting.Actions) > 0 {
		return waiting
	}
	waiting = cmp.Or(waiting, s.awaitPods(s.place(side).Node))
	returned := waiting == nil && s.record.Pods > 0
	if waiting == nil && s.switches() {
		waiting = cmp.Or(s.awaitSteady(), s.confirmCopy())
	}
	switch {
	case waiting == nil && returned:
		s.record.Ready = cmp.Or(s.record.Ready, s.now())
		s.record.Figures = append(s.record.Figures, fmt.Sprintf("Pods ready after %s", s.record.Ready.Sub(s.record.Stopped).Round(100*time.Millisecond)))
	case waiting == nil:
	case s.canceled() && s.switches():
		return s.keepBoth("it was canceled after the switch")
	case s.spec.Revert:
		return s.keepBoth("it cannot be reverted, because the old copy or its Machine is not available")
	case !s.canceled() && !s.isOverdue(returned), len(waiting.Actions) > 0:
		return waiting
	case !s.hasWayBack():
		return s.block("%s; to end the task and keep both copies, run: %s", waiting.Outcome.Message, s.command("cancel"))
	case s.switches():
		return s.block("%s; to return to the old copy and lose the writes since the switch, run: %s --revert; without that flag, both copies stay",
			waiting.Outcome.Message, s.command("cancel"))
	default:
		s.record.Problem = "the task has given up " + waiting.Outcome.Message
	}
	return s.advance(volumetasks.Cleaning)
}

func (s *state) startingSide() side {
	if s.switches() {
		return newCopy
	}
	return oldCopy
}

// isOverdue asks for a person sooner if an application restarts on a part of its data.
func (s *state) isOverdue(ready bool) bool {
	restarts := int32(0)
	for _, pod := range s.users {
		restarts = max(restarts, restartsOf(pod))
	}
	return s.age() > startTimeout && (!ready || restarts > 0) || len(s.record.Without) > 0 && restarts > 1
}

// hasWayBack is false if the new copy may be the only one.
func (s *state) hasWayBack() bool {
	return s.isBackup() || !slices.ContainsFunc(s.record.Volumes, func(v volumetasks.Volume) bool {
		return v.Old.UID != "" && (s.keeper(v, oldCopy) == nil || !s.isReady(s.record.Source.Node))
	})
}

// confirmCopy returns nil if the target still has a copy that no Pod proves. The last pass may have been long ago.
func (s *state) confirmCopy() *plan.Decision {
	if s.record.Pods > 0 {
		return nil
	}
	return s.confirm(newCopy)
}

func (s *state) confirmationFailed(unconfirmed *plan.Decision) bool {
	return len(unconfirmed.Actions) == 0 && !s.Job.Running
}

// confirm returns nil if the agent has just seen a copy, or if there never was one. Nodes and Pods stay ready for a while after their machine has died.
func (s *state) confirm(of side) *plan.Decision {
	if s.isBackup() || !s.has(of) {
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

// unlock returns nil when the Pods can start on one of the copies without the controllers.
func (s *state) unlock(on side) *plan.Decision {
	attaching, releasing := s.attach(on), s.releaseHolds()
	switch {
	case on == newCopy && s.record.Target.Node != s.record.Source.Node:
		return cmp.Or(attaching, s.startBarePods(), s.returnCordon())
	case on == newCopy:
		return cmp.Or(attaching, releasing, s.startBarePods(), s.returnCordon())
	case s.record.Hold == 0 && s.awaitOldWriter() != nil:
		return s.awaitOldWriter()
	case attaching != nil && len(attaching.Actions) == 0: // it waits for a person
		return cmp.Or(releasing, attaching)
	case s.awaitsPlaces():
		return cmp.Or(attaching, s.liftCordon(), releasing, s.startBarePods(), s.awaitOldWriter())
	}
	return cmp.Or(attaching, releasing, s.startBarePods(), s.awaitOldWriter())
}

// awaitsPlaces is true while Pods that return still need the scheduler. One that terminates has no place for its successor yet.
func (s *state) awaitsPlaces() bool {
	placed := where(s.users, func(pod *corev1.Pod) bool { return isPlaced(pod) && pod.DeletionTimestamp == nil })
	return len(placed) < s.record.Pods && s.age() < time.Minute
}

// resume lets the Pods start on one of the copies; nil when nothing is left to do for that.
func (s *state) resume(on side) *plan.Decision {
	// A scheduler with an old cache would still choose the source, where the Pods cannot mount the volume. So its hold lasts a little longer.
	misplaced := where(s.users, func(pod *corev1.Pod) bool {
		return isPlaced(pod) && pod.Spec.NodeName != s.place(on).Node && !serves(pod)
	})
	if decided := cmp.Or(s.unlock(on), s.stopPods(misplaced, false), s.awaitBinding()); decided != nil || s.age() < 3*time.Second {
		return decided
	}
	return s.releaseHolds()
}

func (s *state) clean() *plan.Decision {
	if s.switches() {
		for _, v := range s.record.Volumes {
			if volumes.FolderOf(s.liveVolume(v)) != v.Folder {
				return s.keepBoth("PersistentVolume " + v.Old.Name + " has changed after the switch")
			}
		}
		targetFailed := !s.isReady(s.record.Target.Node) || s.cutOff(s.record.Target.Node) != ""
		if targetFailed && s.Job.Verb != volumetasks.RemoveOld && s.keeps(oldCopy) {
			return s.keepBoth("Machine " + s.record.Target.Machine + " has failed after the switch")
		}
		if s.withdrawn() && s.keeps(oldCopy) {
			return s.keepBoth(fromBackup)
		}
		if s.spec.Restore.IfMissing && s.keeps(oldCopy) {
			return s.leaveOldFolders()
		}
		if len(s.record.Without) > 0 && s.keeps(oldCopy) && s.isReady(s.record.Source.Node) {
			s.record.Problem = "it was saved together with " + plan.JoinFirst(s.record.Without, 5, ", ") + retained
			return s.end(volumetasks.Succeeded)
		}
		if saving := s.saveReplaced(); saving != nil {
			return saving
		}
		return cmp.Or(s.removeCopies(oldCopy), s.end(volumetasks.Succeeded))
	}
	if s.canceled() {
		return s.fail("it was canceled")
	}
	publish := volumetasks.Run{Verb: volumetasks.Publish}
	if running := cmp.Or(s.returnCordon(), s.dropKeepers(), s.await(publish, plan.Nothing, "verifying the backup")); running != nil {
		return running
	}
	s.record.Figures = append(s.record.Figures, s.Job.Figures...)
	for i, v := range s.record.Volumes {
		s.record.Volumes[i].Emptied = s.Job.Earlier[v.Old.Name]
	}
	problems := slices.DeleteFunc([]string{cmp.Or(s.Job.Err, s.record.Problem, s.Job.Warning), s.jobProblem()}, func(text string) bool { return text == "" })
	s.record.Problem = records.Short(strings.Join(problems, "; "))
	if s.Job.Err != "" {
		return s.end(volumetasks.Failed)
	}
	return s.end(volumetasks.Succeeded)
}

func (s *state) revert() *plan.Decision {
	keepsNew := s.record.Switched && s.withdrawn() && !s.spec.Revert // it may have got writes since the user gave it up
	for _, v := range s.record.Volumes {
		live := s.liveVolume(v)
		switch folder := volumes.FolderOf(live); {
		case live == nil && s.record.Switched:
			if stopping := s.stopPods(where(s.users, isPlaced), true); stopping != nil {
				return stopping
			}
		case live != nil && folder == v.Folder && s.record.Switched && !keepsNew:
			return s.act("", s.detach(live, "a user has given the new copy up")...)
		case live != nil && folder == v.Folder: // the record is from a backup of the management cluster
			return s.keepBoth(s.record.Problem)
		}
	}
	owner, cordoned := s.borrowedCordon()
	lifted := owner == s.id && cordoned
	returnsToSource := lifted && !s.record.Switched && s.isReady(s.record.Source.Node)
	if returnsToSource && s.age() > time.Minute/2 && slices.ContainsFunc(s.users, s.terminates) {
		return s.advance(volumetasks.Reverting) // the time for the scheduler begins with the end of the old Pods
	}
	waiting := s.resume(oldCopy)
	podsMayStillStart := s.age() < startTimeout && s.isReady(s.record.Source.Node)
	if waiting != nil && !s.record.Stopped.IsZero() && (len(waiting.Actions) > 0 || podsMayStillStart) {
		return waiting
	}
	// The cordon returns when the Pods have.
	if lifted && s.awaitsPlaces() {
		return s.wait("waiting until the Pods are on Node %s again", s.record.Source.Node)
	}
	if keepsNew && s.keeps(newCopy) {
		return s.keepBoth(fromBackup)
	}
	return cmp.Or(s.removeCopies(newCopy), s.deleteNewClaims(), s.end(volumetasks.Failed))
}

func (s *state) end(step volumetasks.Step) *plan.Decision {
	return cmp.Or(s.awaitOldWriter(), s.releaseHolds(), s.returnCordon(), s.dropKeepers(), s.forgetBarePods(), s.advance(step))
}
