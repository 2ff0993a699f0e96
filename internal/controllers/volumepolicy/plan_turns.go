// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"cmp"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const (
	// waitingTurn is how long a task without a job holds up the next one, and covers the moments between two jobs.
	waitingTurn = 10 * time.Second
	// firstTurn is how long one task that works, or one stopped application, holds up the next task.
	firstTurn = time.Minute
)

// turn counts the tasks that load the machines, or the applications that are down. Each further one makes the next wait four times as long, so
// no task holds up the others permanently, and yet few run at once.
type turn struct {
	count  int
	latest time.Time
}

func (t *turn) add(since time.Time) {
	t.count++
	if since.After(t.latest) {
		t.latest = since
	}
}

func (t turn) end() time.Time {
	if t.count == 0 {
		return time.Time{}
	}
	return t.latest.Add(firstTurn << min(2*t.count-2, 6))
}

// turnIsFree reports whether the earlier tasks of the policy leave room for another one of an action.
func (p *planner) turnIsFree(action storagev1.Action) bool {
	var working turn
	free := true
	for _, t := range p.tasks {
		if t.Spec.Action != action || !t.byPolicy() || t.Step.Ended() {
			continue
		}
		since, job := cmp.Or(t.Since, lifecycle.Created(t).Time), p.Jobs[t.Name]
		switch {
		case t.Status.Blocked:
		case job.Running, t.Step != volumetasks.Checking && !p.due(job.Ended.Add(waitingTurn)):
			working.add(since)
		case !p.due(since.Add(waitingTurn)):
			free = false
		}
	}
	return p.due(working.end()) && free
}

// mayStopMore includes the tasks of commands, and ended ones whose Pods have not recovered.
func (p *planner) mayStopMore() bool {
	var down turn
	for _, t := range p.tasks {
		if t.stoppedPods() != nil || volumetasks.HoldsPods(t.VolumeTask) {
			down.add(t.Stopped)
		}
	}
	return p.due(down.end())
}

func (p *planner) stopsPods(c *claim, action storagev1.Action) bool {
	return action == storagev1.Move || volumetasks.RuleFor(p.Policy.Backups, c.name).Consistency == storagev1.ConsistencyStop
}
