// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// wanted reports whether the policy asks for an action on a claim now.
func (p *planner) wanted(c *claim, action storagev1.Action) bool {
	if action == storagev1.Move {
		return p.leaves(c)
	}
	if c.deadline.IsZero() || c.note.Missing || action != storagev1.Backup {
		return false
	}
	return c.note.Saved.IsZero() || c.note.Saved.After(p.Now.Add(time.Hour)) || len(p.failures(c, action)) > 0 ||
		p.due(nextSlot(p.Policy.Backups.Schedule, p.Cluster, c.note.Saved))
}

// createTask passes over the claims that have a task already, so one that cannot begin or end delays no other. A user's backup that cannot
// begin, as beside a Job, does not replace the scheduled one.
func (p *planner) createTask(action storagev1.Action) []plan.Action {
	if !p.turnIsFree(action) {
		return nil
	}
	open := slices.DeleteFunc(slices.Clone(p.tasks), func(t task) bool {
		stuck := action == storagev1.Backup && !t.byPolicy() && t.Step == volumetasks.Checking && t.Status.Blocked
		return t.Spec.Action != action || t.Step.Ended() || stuck
	})
	// The claim that has waited longest is first, in case the schedule is too tight for all.
	for _, c := range slices.SortedStableFunc(slices.Values(p.claims), p.compareTurns) {
		coversClaim := func(t task) bool { return t.covers(c.name) }
		needsTask := c.volume != "" && p.wanted(c, action) && !slices.ContainsFunc(open, coversClaim)
		if !needsTask || !p.mayRetry(c, action) {
			continue
		}
		if p.stopsPods(c, action) && !p.mayStopMore() {
			continue
		}
		next := volumetasks.New(p.Cluster, volumetasks.ByPolicy, storagev1.VolumeTaskSpec{Claim: c.name, Action: action})
		for n := 1; n == 1 || slices.ContainsFunc(p.tasks, func(t task) bool { return t.Name == next.Name }); n++ {
			next.Name = fmt.Sprintf("%s-%s-%.3x-%d", p.Cluster.Name, strings.ToLower(string(action)), sha256.Sum256([]byte(c.name)), n)
		}
		return []plan.Action{plan.Create{Object: plan.Intent(volumetasks.TaskKind, next), Reason: "the VolumePolicy asks for it for the claim " + c.name}}
	}
	return nil
}

// compareTurns puts a claim whose backups fail behind the others.
func (p *planner) compareTurns(a, b *claim) int {
	return cmp.Or(cmp.Compare(len(p.failures(a, storagev1.Backup)), len(p.failures(b, storagev1.Backup))), a.note.Saved.Compare(b.note.Saved))
}

// mayRetry pauses longer if the last attempt has interrupted the application, but not beyond the time of day that the user has chosen.
func (p *planner) mayRetry(c *claim, action storagev1.Action) bool {
	failed := p.failures(c, action)
	if len(failed) == 0 {
		return true
	}
	last, pause, longest := failed[len(failed)-1], 30*time.Second, taskLifetime-5*time.Minute
	if last.interrupted() {
		pause, longest = 5*time.Minute, day
	}
	next := last.Since.Add(min(pause<<min(2*len(failed)-2, 10), longest))
	if action == storagev1.Backup && p.Policy.Backups.Schedule.At != "" {
		daily := p.Policy.Backups.Schedule
		daily.Every = "1d"
		next = plan.Earliest(next, nextSlot(daily, p.Cluster, last.Since))
	}
	return p.due(next)
}

// delaysRetry is true for the last failures that have interrupted an application in vain.
func (p *planner) delaysRetry(t task) bool {
	return t.interrupted() && slices.ContainsFunc(p.claims, func(c *claim) bool {
		failed := p.failures(c, t.Spec.Action)
		return slices.ContainsFunc(failed[max(0, len(failed)-6):], func(other task) bool { return other.UID == t.UID }) && p.wanted(c, t.Spec.Action)
	})
}

// deleteTasks keeps the tasks from manifests, which would be applied and run again, and the tasks whose Pods are not ready.
func (p *planner) deleteTasks() (actions []plan.Action) {
	for _, t := range p.tasks {
		needed := slices.ContainsFunc(p.claims, func(c *claim) bool { return c.name == t.Spec.Claim && p.wanted(c, t.Spec.Action) })
		if stopped := t.stoppedPods(); t.DeletionTimestamp != nil || stopped != nil && stopped.Reason == storagev1.PodsNotReadyReason {
			continue
		}
		obsolete := t.byPolicy() && t.Step == volumetasks.Checking && !needed
		expired := t.Labels[volumetasks.CreatorLabel] != "" && t.Step.Ended() && p.due(t.Since.Add(taskLifetime))
		if obsolete || expired && !p.delaysRetry(t) {
			actions = append(actions, plan.Delete{
				Ref: plan.RefTo(volumetasks.TaskKind, t), ResourceVersion: t.ResourceVersion, Takes: plan.Nothing, Reason: "it has no work left", NoEvent: true,
			})
		}
	}
	return actions
}
