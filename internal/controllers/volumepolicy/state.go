// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

type state struct {
	Snapshot
	// tasks are in the order of their last steps.
	tasks  []task
	claims []*claim
}

type task struct {
	*storagev1.VolumeTask
	volumetasks.Record
}

func (t task) covers(claim string) bool {
	return t.Spec.Claim == claim || slices.ContainsFunc(t.Volumes, func(v volumetasks.Volume) bool { return v.Claim() == claim })
}

func (t task) byPolicy() bool { return t.Labels[volumetasks.CreatorLabel] == volumetasks.ByPolicy }

// interrupted reports whether a task has stopped or paused an application. A pause leaves a figure, also if the backup fails.
func (t task) interrupted() bool {
	return !t.Stopped.IsZero() || t.Consistency == storagev1.ConsistencyFreeze && len(t.Figures) > 0
}

// stoppedPods returns the condition PodsStopped; nil unless it is true.
func (t task) stoppedPods() *metav1.Condition {
	if c := conditions.Find(t.Status.GetConditions(), storagev1.PodsStoppedCondition); c != nil && c.Status == metav1.ConditionTrue {
		return c
	}
	return nil
}

// claim is a claim with a folder on a Machine. During a move it has two.
type claim struct {
	name    string
	machine *clusterv1.Machine
	// volume is empty if the Machine has only a copy.
	volume     string
	switched   time.Time
	restored   bool
	restoredAt time.Time
	// copy is one of its other volumes there.
	copy string
	note volumes.Note
	// deadline is zero without scheduled backups. It allows one missed backup.
	deadline time.Time
}

func newState(snapshot Snapshot) *state {
	s := &state{Snapshot: snapshot}
	for i := range s.Tasks {
		s.tasks = append(s.tasks, task{&s.Tasks[i], volumetasks.RecordOf(&s.Tasks[i])})
	}
	slices.SortFunc(s.tasks, func(a, b task) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Name, b.Name)) })
	noted := map[string]volumes.Note{}
	for i := range s.Machines {
		machine := &s.Machines[i]
		for name, note := range volumes.NotesOf(machine).Claims {
			if !note.Saved.Before(noted[name].Saved) {
				noted[name] = note
			}
		}
		for _, volume := range volumes.Guarded(machine) {
			s.add(machine, volume)
		}
	}
	searched := s.Search.Inputs == s.nextSearch().Inputs
	for _, c := range s.claims {
		own, found := volumes.NotesOf(c.machine).Claims[c.name]
		c.note = own
		if !found {
			c.note = noted[c.name]
			c.note.Missing = false // that was another disk
		}
		s.updateNote(c)
		if now, found := s.Search.Usage[c.volume]; searched && found && volumes.Answers(c.machine) || c.volume == "" { // a boot mounts disks late
			c.note.Missing = now.Missing
		}
		s.settle(c, searched)
	}
	return s
}

// add relies on the order of a Machine's record, which is that of the claims.
func (s *state) add(machine *clusterv1.Machine, volume volumes.Volume) {
	if !volume.InUse() && !volume.Copy {
		return
	}
	if last := len(s.claims) - 1; last < 0 || s.claims[last].machine != machine || s.claims[last].name != volume.Claim {
		s.claims = append(s.claims, &claim{name: volume.Claim, machine: machine})
	}
	if volume.InUse() {
		c := s.claims[len(s.claims)-1]
		c.volume, c.switched, c.restored, c.restoredAt = volume.Name, volume.Switched, volume.Restored, volume.RestoredAt
	} else {
		s.claims[len(s.claims)-1].copy = volume.Name
	}
}

func (s *state) updateNote(c *claim) {
	if c.volume != "" && c.volume != c.note.Volume {
		c.note = volumes.Note{Volume: c.volume}
	}
	// A size that has changed by less than a tenth causes no write.
	if now, found := s.Survey.Usage[c.volume]; found && (now.Pods != c.note.Pods || max(now.Bytes-c.note.Bytes, c.note.Bytes-now.Bytes) > c.note.Bytes/10) {
		c.note.Bytes, c.note.Pods = now.Bytes, now.Pods
	}
	for _, t := range s.tasks {
		for _, v := range t.Volumes {
			savedVolume := t.Spec.Action == storagev1.Backup && t.Step == volumetasks.Succeeded && v.Backup != "" && v.Old.Name == c.note.Volume
			noteIsOutdated := t.Saved.After(c.note.Saved) || c.note.Saved.After(s.Now)
			overwritten := c.restored && t.Saved.Before(c.switched)
			if savedVolume && noteIsOutdated && !overwritten {
				c.note.Backup, c.note.Saved = fmt.Sprintf("%.8s", v.Backup), t.Saved
				if v.Emptied.Emptied || c.note.Earlier.Emptied {
					c.note.Earlier, c.note.Settled = v.Emptied, true
				}
			}
		}
	}
	if s.Policy.Backups == nil || volumetasks.RuleFor(s.Policy.Backups, c.name).Skip {
		c.note.Since = time.Time{}
		return
	}
	c.note.Since = cmp.Or(c.note.Since, s.Now.UTC().Truncate(time.Second))
	c.deadline = cmp.Or(c.note.Saved, c.note.Since).Add(2 * volumetasks.Interval(s.Policy.Backups.Schedule))
}

// settle notes whether the volume of a claim is new. It waits for the end of a restore, which can still be reverted.
func (s *state) settle(c *claim, searched bool) {
	earlier, compared := s.Search.Earlier[c.volume]
	accepts := func(t task) bool {
		return volumetasks.Accepts(t.VolumeTask) && t.Step == volumetasks.Succeeded &&
			slices.ContainsFunc(t.Volumes, func(v volumetasks.Volume) bool { return v.Old.Name == c.volume })
	}
	restores := func(t task) bool {
		return t.Spec.Action == storagev1.Restore && t.covers(c.name) && t.Switched && !t.Step.Ended()
	}
	startOver := func() { // its backups so far are provisional, so the next one is due
		c.note = volumes.Note{Usage: c.note.Usage, Volume: c.volume, Settled: true}
		s.updateNote(c)
	}
	switch {
	case c.deadline.IsZero():
		c.note.Earlier = volumes.Earlier{}
	case c.note.Earlier.Emptied && c.note.Settled && c.restoredAt.After(c.note.Saved) && !slices.ContainsFunc(s.tasks, restores):
		startOver()
	case c.note.Settled:
	case slices.ContainsFunc(s.tasks, accepts):
		c.note.Earlier, c.note.Settled = volumes.Earlier{}, true
	case !searched || !compared || slices.ContainsFunc(s.tasks, restores):
	case earlier.Backup != "":
		c.note.Earlier = earlier
	case c.note.Earlier.Backup != "" && c.restored:
		startOver()
	default:
		c.note.Earlier, c.note.Settled = volumes.Earlier{}, true
	}
}

// oldest returns the claim with the first deadline; nil without scheduled backups.
func (s *state) oldest() (found *claim) {
	for _, c := range s.claims {
		if !c.deadline.IsZero() && (found == nil || c.deadline.Before(found.deadline)) {
			found = c
		}
	}
	return found
}

// leaves reports whether a claim has to move off a deleted Machine.
func (s *state) leaves(c *claim) bool {
	return s.Policy.MoveWithRollouts && machines.Deleting(c.machine) && volumes.Readable(c.machine) && !volumes.Discards(c.machine, c.volume)
}

// failures returns the failed tasks since the last success of an action for a claim.
func (s *state) failures(c *claim, action storagev1.Action) (list []task) {
	for _, t := range s.tasks {
		switch {
		case t.Spec.Action != action || !t.covers(c.name):
		case t.Step == volumetasks.Succeeded:
			list = nil
		case t.Step == volumetasks.Failed:
			list = append(list, t)
		}
	}
	return list
}

// keyIsLost is true if a new key would not open the existing repositories.
func (s *state) keyIsLost() bool {
	return s.NewKey != "" && slices.ContainsFunc(s.claims, func(c *claim) bool { return c.note.Backup != "" })
}
