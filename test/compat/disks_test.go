// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// disks has the data of an application on machines and in the store at a moment. A place is HOST:PATH.
type disks struct {
	// Folders are by place. An unfinished copy is there too.
	Folders map[string]folder
	// Rows counts the rows that the application has acknowledged, by the Origin of its data.
	Rows map[string]int
	// Mounts has the place of each running Pod, by its name.
	Mounts map[string]string
	// Drafts and Published are the IDs of the backups before and after their check.
	Drafts, Published []string
	// Replicated is true if a ReplicaSet keeps one Pod.
	Replicated bool
}

type folder struct {
	// Origin names the restore that the data is from; empty for the first data.
	Origin   string
	Rows     int
	Complete bool
}

func placeOf(volume *corev1.PersistentVolume) string {
	return volumes.HostOf(volume) + ":" + volumes.FolderOf(volume)
}

func (d *disks) clone() *disks {
	copied := *d
	copied.Folders, copied.Rows, copied.Mounts = maps.Clone(d.Folders), maps.Clone(d.Rows), maps.Clone(d.Mounts)
	copied.Drafts, copied.Published = slices.Clone(d.Drafts), slices.Clone(d.Published)
	return &copied
}

func (d *disks) isMounted(place string) bool {
	return slices.Contains(slices.Collect(maps.Values(d.Mounts)), place)
}

func (d *disks) isWhole(place string) bool {
	data := d.Folders[place]
	return data.Complete && data.Rows == d.Rows[data.Origin]
}

// describe has no number of rows, which depends on the time that a task takes.
func (d *disks) describe(place string) string {
	switch data := d.Folders[place]; {
	case !d.isWhole(place):
		return "missing rows"
	case data.Origin != "":
		return "all rows since " + data.Origin
	}
	return "all rows"
}

// modeledAgents work on the disks. Like a new process, they have no job at first. Each job ends at once.
type modeledAgents struct {
	*volumeBench
	jobs map[plan.Ref]volumetasks.Job
}

func newModeledAgents(b *volumeBench) *modeledAgents {
	return &modeledAgents{b, map[plan.Ref]volumetasks.Job{}}
}

func (a *modeledAgents) Watch(context.Context, string, func(types.NamespacedName)) {}

func (a *modeledAgents) Job(owner plan.Ref) volumetasks.Job { return a.jobs[owner] }

func (a *modeledAgents) Operate(_ context.Context, operation plan.Operation) error {
	run := operation.(volumetasks.Run)
	if run.Verb == volumetasks.Cancel {
		delete(a.jobs, run.Owner)
		return nil
	}
	job := volumetasks.Job{Verb: run.Verb, Inputs: run.Inputs, Ended: a.now, Took: time.Second}
	if run.Verb != volumetasks.Survey {
		if err := a.work(run, &job.Result); err != nil {
			job.Err, a.problems = err.Error(), append(a.problems, fmt.Sprintf("%s: %v", run.Verb, err))
		}
	}
	a.jobs[run.Owner] = job
	return nil
}

func (a *modeledAgents) work(run volumetasks.Run, result *volumetasks.Result) error {
	d, v := a.disks, run.Record.Volumes[0]
	old, next := placeOf(&v.Old), run.Record.Target.Host+":"+v.Folder
	switch run.Verb {
	case volumetasks.Prepare:
		if result.Sizes = []int64{1 << 20}; len(run.Machines) > 0 {
			result.Machine = run.Machines[0]
		}
		if run.Spec.Action == storagev1.Restore {
			result.From = volumetasks.Backup{ID: d.Published[len(d.Published)-1], Capacity: claimSize, AccessModes: claimModes, StorageClass: claimClass}
		}
	case volumetasks.ConfirmOld, volumetasks.ConfirmNew:
		if !d.Folders[map[bool]string{true: old, false: next}[run.Verb == volumetasks.ConfirmOld]].Complete {
			return errors.New("the folder is missing")
		}
	case volumetasks.RemoveOld, volumetasks.RemoveNew:
		place := map[bool]string{true: old, false: next}[run.Verb == volumetasks.RemoveOld]
		if d.isMounted(place) {
			return errors.New("the folder is mounted")
		}
		delete(d.Folders, place)
	case volumetasks.SaveOld: // its backup is not among the published ones, because no task chooses it
		if d.isMounted(old) {
			return errors.New("the folder is mounted")
		}
	case volumetasks.Publish:
		if !slices.Contains(d.Drafts, v.Backup) {
			return fmt.Errorf("the repository has no snapshot %q", v.Backup)
		}
		if !slices.Contains(d.Published, v.Backup) {
			d.Published = append(d.Published, v.Backup)
		}
	case volumetasks.FirstPass, volumetasks.LastPass:
		return a.pass(run, old, next, result)
	default:
		return errors.New("the model lacks this verb")
	}
	return nil
}

// pass changes no complete copy, like the real agent.
func (a *modeledAgents) pass(run volumetasks.Run, old, next string, result *volumetasks.Result) error {
	d, last := a.disks, run.Verb == volumetasks.LastPass
	switch data := d.Folders[old]; {
	case run.Spec.Action == storagev1.Restore && !slices.Contains(d.Published, run.Record.From.ID):
		return fmt.Errorf("the store has no backup %q", run.Record.From.ID)
	case run.Spec.Action == storagev1.Restore:
		d.Folders[next] = cmp.Or(d.Folders[next], folder{Origin: run.Record.From.ID + " was restored for " + run.Spec.Claim, Complete: true})
	case !data.Complete:
		return errors.New("the folder is missing")
	case last && d.isMounted(old):
		return errors.New("the folder is mounted")
	case run.Spec.Action == storagev1.Backup && last:
		result.Backups = []string{fmt.Sprint("backup-", len(d.Drafts)+1)}
		d.Drafts = append(d.Drafts, result.Backups...)
	case run.Spec.Action == storagev1.Backup:
	case !d.Folders[next].Complete:
		d.Folders[next] = folder{Origin: data.Origin, Rows: data.Rows, Complete: last}
	case !last:
		return errors.New("the folder exists already")
	}
	return nil
}
