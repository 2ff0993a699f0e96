// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"strings"
	"testing"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// besideJob are the changes for a backup with Stop whose only Pod is that of a Job.
func besideJob(creator, every string) []string {
	return []string{
		"uid: t,", "uid: t, labels: {" + volumetasks.CreatorLabel + ": " + creator + "},",
		"Move}}", "Backup}}\npolicy: {spec: {backups: {store: {}, schedule: {every: " + every + "}, claims: [{match: shop/data, consistency: Stop}]}}}",
		"uid: p}", "uid: p, ownerReferences: [{kind: Job, name: dump, controller: true}]}",
	}
}

// advance expects a plan that only changes the step, and stores its record.
func (r *running) advance(t *testing.T, step volumetasks.Step, consistency storagev1.Consistency) {
	t.Helper()
	r.expect(t, "its next step is "+string(step))
	for _, operation := range Plan(r.snapshot()).Actions[0].(plan.Patch).Operations {
		if text, isText := operation.Value.(string); isText && operation.Op != "test" {
			r.record, _ = records.Decode[volumetasks.Record](text)
		}
	}
	if r.record.Step != step || r.record.Consistency != consistency {
		t.Fatalf("want %s with %s, got %+v", step, consistency, r.record)
	}
}

func (r *running) endJob(verb volumetasks.Verb, problem string) {
	r.Job = volumetasks.Job{Verb: verb, Ended: r.Now, Err: problem}
	r.Job.Backups = []string{"b"}
	if r.record.Consistency == storagev1.ConsistencyFreeze && verb == volumetasks.LastPass {
		r.Job.Inputs = "30s"
	}
}

func TestScheduledBackupBeginsBesideAJob(t *testing.T) {
	for _, test := range []struct {
		creator, every string
		after          time.Duration
		want           string
	}{
		{volumetasks.ByPolicy, "1d", time.Hour, "Waiting waiting for the end of Job dump"},
		{volumetasks.ByPolicy, "1d", time.Hour + time.Second, `"consistency":"Freeze","job":"Job dump"`},
		{volumetasks.ByPolicy, "30m", 15 * time.Minute, "Waiting waiting for the end of Job dump"},
		{volumetasks.ByPolicy, "30m", 16 * time.Minute, `"consistency":"Freeze","job":"Job dump"`},
		{volumetasks.ByCommand, "30m", time.Hour, "Waiting waiting for the end of Job dump"},
		{volumetasks.ByCommand, "30m", 2 * time.Hour, "Blocked Job dump still uses the claim"},
	} {
		s := snapshotWith(t, besideJob(test.creator, test.every)...)
		s.Now = s.Now.Add(test.after)
		expectPlan(t, s, test.want)
	}
}

// freezing returns a daily backup that has made its first pass, and has then waited an hour for the Job.
func freezing(t *testing.T) *running {
	r := runningAt(t, volumetasks.Copying, besideJob(volumetasks.ByPolicy, "1d")...)
	r.record.Pods = 0
	r.endJob(volumetasks.FirstPass, "")
	r.expect(t, "Waiting waiting for the end of Job dump")
	r.Now = r.Now.Add(time.Hour + time.Second)
	r.advance(t, volumetasks.Finishing, storagev1.ConsistencyFreeze)
	r.expect(t, "Acting transfer to the store")
	return r
}

// expectSavedBut ends a backup in the step Cleaning.
func (r *running) expectSavedBut(t *testing.T, problem string) {
	t.Helper()
	r.live.Volumes, r.live.Holds = r.live.Volumes[:1], nil
	r.endJob(volumetasks.Publish, "")
	r.advance(t, volumetasks.Succeeded, r.record.Consistency)
	if warning := Plan(r.snapshot()).Status.Warning; !strings.HasPrefix(warning, problem) || (problem == "") != (warning == "") {
		t.Errorf("want the warning %q, got %q", problem, warning)
	}
}

func TestFreezeSparesTheJob(t *testing.T) {
	r := freezing(t)
	r.endJob(volumetasks.LastPass, "")
	r.advance(t, volumetasks.Cleaning, storagev1.ConsistencyFreeze)
	r.expect(t, "delete PersistentVolume pvc-1-old-")
	r.expectSavedBut(t, "the Pods were frozen instead of stopped, because Job dump did not end")
}

// failFreeze ends with the first pass of the stop that may follow.
func (r *running) failFreeze(t *testing.T, problem string) {
	t.Helper()
	r.endJob(volumetasks.LastPass, problem)
	r.advance(t, volumetasks.Copying, storagev1.ConsistencyStop)
	r.expect(t, "Acting first pass")
	r.endJob(volumetasks.FirstPass, "")
}

func TestPassingErrorOfALateFreezeStopsNoJob(t *testing.T) {
	r := freezing(t)
	r.Now = r.Now.Add(24 * time.Hour)
	r.failFreeze(t, "the connection was lost")
	r.Now = r.Now.Add(time.Hour - time.Second)
	r.expect(t, "Blocked Job dump still uses the claim, and is stopped at 2027-01-02T02:00:01Z")
	r.Now = r.Now.Add(time.Second)
	r.advance(t, volumetasks.Finishing, storagev1.ConsistencyFreeze)
	r.expect(t, "Acting transfer to the store")
	r.endJob(volumetasks.LastPass, "")
	r.advance(t, volumetasks.Cleaning, storagev1.ConsistencyFreeze)
	r.expectSavedBut(t, "the Pods were frozen instead of stopped")
}

func TestJobIsStoppedOnlyAsTheLastResort(t *testing.T) {
	for _, jobEnds := range []bool{true, false} {
		r := freezing(t)
		r.failFreeze(t, "no room")
		r.Now = r.Now.Add(10 * time.Hour)
		r.expect(t, "Blocked Job dump still uses the claim, and is stopped at 2027-01-01T12:00:00Z unless it ends before or a second freeze succeeds; "+
			"the first has failed: no room")
		problem := ""
		if jobEnds {
			r.live.Pods = nil
			r.expect(t, "run the first pass")
			r.endJob(volumetasks.FirstPass, "")
		} else {
			r.Now, problem = r.Now.Add(time.Hour), "Job dump was stopped, because it did not end, and a freeze has failed: still no room"
			r.advance(t, volumetasks.Finishing, storagev1.ConsistencyFreeze)
			r.failFreeze(t, "still no room")
		}
		r.advance(t, volumetasks.Stopping, storagev1.ConsistencyStop)
		r.hold(t)
		if !jobEnds {
			r.expect(t, "evict Pod shop/db-0")
			r.live.Pods = nil
		}
		r.advance(t, volumetasks.Finishing, storagev1.ConsistencyStop)
		r.endJob(volumetasks.LastPass, "")
		r.advance(t, volumetasks.Starting, storagev1.ConsistencyStop)
		r.live.Holds = nil
		r.advance(t, volumetasks.Cleaning, storagev1.ConsistencyStop)
		r.expectSavedBut(t, problem)
	}
}

func TestChosenFreezeStopsNoJob(t *testing.T) {
	r := freezing(t)
	r.record.Job = ""
	r.endJob(volumetasks.LastPass, "no room")
	r.advance(t, volumetasks.Reverting, storagev1.ConsistencyFreeze)
}
