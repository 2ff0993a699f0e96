// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"slices"
	"time"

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
	step := s.record.Step
	switch {
	case s.canceled() || s.spec.Revert:
		return s.fail("it was canceled")
	case s.withdrawn():
		return s.fail(fromBackup)
	case s.namespaceEnds():
		return s.fail("the namespace %s was deleted", s.live.Namespace.Name)
	case s.LastFailure != nil && s.LastFailure.Count >= maxRefusals:
		return s.fail("%s", s.LastFailure.Message)
	case s.Job.Closing && s.stopsPods() && (step == volumetasks.Stopping || step == volumetasks.Finishing):
		return s.fail("the controllers were stopped, and have let its Pods return")
	}
	copying := step == volumetasks.Copying
	for _, v := range s.record.Volumes {
		live, claim := s.liveVolume(v), s.liveClaim(v)
		attached, detached := v.Old.UID != "" && !s.mayBeDetached(), s.record.Hold == 0 && s.mayBeDetached() && step != volumetasks.Stopping
		switch {
		case copying && v.Old.Spec.ClaimRef.UID == "" && named(s.live.Claims, v.Old.Spec.ClaimRef.Name) == nil: // lock creates it
		case claim == nil || claim.DeletionTimestamp != nil && s.stopsPods():
			return s.fail("the claim %s was deleted, or has got another volume", v.Claim())
		case live == nil && attached, live != nil && (detached || live.UID != v.Old.UID):
			return s.fail("PersistentVolume %s has changed meanwhile; try again", v.Old.Name)
		case !copying && s.switches() && s.keeper(v, newCopy) == nil:
			return s.fail("the new copy of %s was given up", v.Claim())
		}
	}
	if s.record.Hold > 0 && step != volumetasks.Copying {
		return s.checkHold()
	}
	return nil
}

func (s *state) copy() *plan.Decision {
	if decided := first(s.giveUp, s.lock, s.keepCopies, s.awaitHandOver); decided != nil {
		return decided
	}
	switch {
	case !s.switches() && !s.isBackup():
		return s.runAlone()
	case s.record.Consistency == storagev1.ConsistencyNone, s.record.Consistency == storagev1.ConsistencyFreeze: // their job has all passes
		return s.advance(volumetasks.Finishing)
	}
	run := volumetasks.Run{Verb: volumetasks.FirstPass}
	if running := s.pass(run, "first pass"); running != nil {
		return running
	}
	if s.isBackup() && len(s.users) > 0 && s.wantedConsistency() == storagev1.ConsistencyCommands { // it had no Pod at first
		s.record.Consistency = storagev1.ConsistencyCommands
	}
	if waiting := s.awaitKubelet(); waiting != nil {
		return waiting
	}
	s.freezeBesideJob()
	s.freezeWithoutKubelet()
	if !s.stopsPods() {
		return s.advance(volumetasks.Finishing)
	}
	if waiting := first(s.spareWriters, s.awaitLastResort); waiting != nil {
		return waiting
	}
	// The pass may have taken hours, and so may the wait after it.
	if _, refusal := s.targets(); refusal != "" {
		return s.fail("%s", refusal)
	}
	switch refused := s.checkStop(); {
	case s.spec.Action == storagev1.Move && s.companion() != nil:
		return s.fail("its Pods have got another local claim; try again")
	case refused != nil && refused.Outcome.Kind == plan.Blocked:
		return s.fail("%s", refused.Outcome.Message)
	case refused != nil:
		return refused
	case s.Job.Closing:
		return s.wait("the controllers are stopping")
	case !s.isRestore() && s.Now.Sub(s.Job.Ended) > preparedFor:
		return s.act("", s.operate(run))
	case s.waitsForTurn():
		return s.wait("waiting for the stops of other applications to end")
	}
	s.record.Pods = max(s.podsToReturn(), min(s.record.Pods, len(slices.DeleteFunc(slices.Clone(s.users), isBatch))))
	s.record.Stopped = s.now()
	if s.isReady(s.record.Source.Node) {
		s.record.Hold, s.record.Held = 1, s.now()
	}
	return s.advance(volumetasks.Stopping)
}

// runAlone is for the actions that are one job under the lock of the claim.
func (s *state) runAlone() *plan.Decision {
	verb, doing := volumetasks.Drill, "restoring the newest backup beside the volume"
	if s.spec.Action == storagev1.Prune {
		verb, doing = volumetasks.Prune, "removing old backups"
	}
	if running := s.await(volumetasks.Run{Verb: verb}, plan.Nothing, doing); running != nil {
		return running
	}
	s.record.Figures = s.Job.Figures
	s.record.Problem = records.Short(cmp.Or(s.Job.Err, s.Job.Warning))
	if s.Job.Err != "" {
		return s.end(volumetasks.Failed)
	}
	return s.end(volumetasks.Succeeded)
}

// pass returns nil after a success.
func (s *state) pass(run volumetasks.Run, name string) *plan.Decision {
	if s.isRestore() || s.record.Consistency == storagev1.ConsistencyNone || s.record.Consistency == storagev1.ConsistencyFreeze {
		name = "transfer"
	}
	if running := s.await(run, plan.Nothing, name+" to "+cmp.Or(s.record.Target.Machine, "the store")); running != nil {
		return running
	}
	if s.Job.Err != "" {
		s.record.Figures = append(s.record.Figures, s.Job.Figures...) // a pause delays the next attempt
		return s.fail("%s", s.Job.Err)
	}
	s.record.Figures = append(s.record.Figures, fmt.Sprintf("%s %s in %s", name, volumes.Size(s.Job.Sent), s.Job.Took.Round(10*time.Millisecond)))
	s.record.Figures = append(s.record.Figures, s.Job.Figures...)
	return nil
}

func (s *state) stop() *plan.Decision {
	if decided := first(s.giveUp, s.keepHold, s.liftCordon, s.keepBarePods); decided != nil {
		return decided
	}
	if pod := s.runningJob(); pod != nil && s.record.Hold > 0 && s.record.Job == "" {
		return s.fail("Pod %s of a Job has started meanwhile; try again", pod.Name)
	}
	placed := where(s.users, isPlaced)
	for _, pod := range placed {
		switch overdue := pod.DeletionTimestamp != nil && s.Now.Sub(pod.DeletionTimestamp.Time) > startTimeout; {
		case !s.isRestore() && !s.isReady(pod.Spec.NodeName) && s.record.Hold > 0:
			return s.fail("Node %s has failed during the stop of Pod %s; try again", pod.Spec.NodeName, pod.Name)
		case !s.isReady(pod.Spec.NodeName) && s.age() < startTimeout: // Kubernetes may have evicted it long ago
		case overdue, lifecycle.Created(pod).Sub(s.record.Since) > time.Minute && pod.DeletionTimestamp == nil && s.record.Hold > 0,
			lifecycle.Created(pod).Sub(s.record.Since) > startTimeout && s.liveVolume(s.record.Volumes[0]) == nil && !serves(pod):
			return s.fail("Pod %s does not stay stopped; check its finalizers, its kubelet, and its scheduler", pod.Name)
		}
	}
	// The engine repeats an eviction that a budget refuses, and reports no failure.
	if !s.record.Forced && s.age() > 30*time.Second && (s.checkBudgets() != nil || s.record.Forced) {
		return s.fail("a PodDisruptionBudget no longer allows the stop of its Pods")
	}
	if s.record.Hold == 0 {
		if detaching := s.detachAll("no Pod may start until the switch"); detaching != nil {
			return detaching
		}
		return cmp.Or(s.fence(placed), s.stopPods(placed, s.isRestore() || s.record.Fenced), s.advance(volumetasks.Finishing))
	}
	if s.isRestore() { // the Node may have failed since it has accepted the hold
		if fencing := s.fence(placed); fencing != nil {
			return fencing
		}
	}
	return cmp.Or(s.stopPods(placed, s.isRestore()), s.startBarePods(), s.advance(volumetasks.Finishing))
}

func (s *state) finish() *plan.Decision {
	if decided := first(s.giveUp, s.keepHold, s.liftCordon, s.returnToStop, s.tryOtherConsistency); decided != nil {
		return decided
	}
	if !s.isRestore() {
		run, problem := s.lastPass()
		if problem != "" {
			return s.fail("%s", problem)
		}
		switch running := s.pass(run, "last pass"); {
		case running == nil:
		case len(running.Actions) > 0 || !s.stopsPods() || s.record.Pods == 0 || s.age() < 3*startTimeout:
			return running
		case s.isBackup():
			return s.fail("the last pass has kept its Pods stopped for %s; choose the consistency Freeze or Commands", 3*startTimeout)
		default:
			return s.block("its Pods are stopped, and the last pass takes long; it continues, unless you run: %s", s.command("cancel"))
		}
	}
	if s.switches() {
		s.record.Detached = true
		return s.advance(volumetasks.Switching)
	}
	s.record.Saved = cmp.Or(s.Job.Saved, s.Job.Ended.Add(-s.Job.Took)).UTC().Truncate(time.Millisecond)
	for i := range s.record.Volumes {
		s.record.Volumes[i].Backup = s.Job.Backups[i]
		if i < len(s.Job.Files) {
			s.record.Volumes[i].Files = new(s.Job.Files[i])
		}
	}
	if !s.stopsPods() {
		return s.advance(volumetasks.Cleaning)
	}
	return s.advance(volumetasks.Starting)
}

// exchange switches only after giveUp has seen the hold in force, and no Pod, at a time when the claims had no volumes.
func (s *state) exchange() *plan.Decision {
	if decided := cmp.Or(s.giveUp(), s.detachAll("its claim gets the new copy")); decided != nil {
		return decided
	}
	s.record.Switched = true
	return s.advance(volumetasks.Starting)
}
