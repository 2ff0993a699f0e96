// SPDX-License-Identifier: Apache-2.0

// Package volumes runs the jobs of VolumeTasks through the agents of machines, and serves the repositories of backups to them
// (docs/adr/0099-backups-of-volumes.md).
package volumes

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// Operator is the operator of volumetasks.System, and implements volumetasks.Jobs.
type Operator struct {
	// Objects must not be a cache.
	Objects   client.Reader
	Workloads engine.Workloads
	Machines  access.Provider
	Agent     access.Agent
	// FindRestic returns the path of the program for an architecture. It calls compiles before it has to compile it.
	FindRestic func(ctx context.Context, architecture string, compiles func()) (string, error)

	runner *jobs.Runner[plan.Ref, volumetasks.Job]
	// The slots are for scheduled work. A person or a stopped application never waits for one.
	backups, surveys, searches *jobs.Slots
	closing                    atomic.Bool
	// programs has the SHA-256 and the path of restic by architecture.
	programs sync.Map
}

// Start makes the Operator ready. Its jobs end with the context.
func (o *Operator) Start(process context.Context) *Operator {
	o.runner, o.backups, o.surveys = jobs.New[plan.Ref, volumetasks.Job](process), jobs.NewSlots(4), jobs.NewSlots(8)
	o.searches = jobs.NewSlots(32)
	return o
}

// Close shows in the Job of each task that the process is about to end.
func (o *Operator) Close() { o.closing.Store(true) }

// Operate starts or cancels a job, and returns at once.
func (o *Operator) Operate(_ context.Context, operation plan.Operation) error {
	run, ok := operation.(volumetasks.Run)
	if !ok {
		return fmt.Errorf("%T is no operation on volumes", operation)
	}
	if run.Verb == volumetasks.Cancel {
		o.runner.Cancel(run.Owner)
		return nil
	}
	o.runner.Start(run.Owner, func(last *jobs.Job[volumetasks.Job]) bool {
		// The inputs of a restore's Prepare follow from the backups that the one before has found.
		was := last.State
		last.State = volumetasks.Job{Verb: run.Verb, Inputs: run.Inputs, Err: was.Err}
		last.State.From, last.State.With, last.State.WithData = was.From, was.With, was.WithData
		return true
	}, func(ctx context.Context) func(*volumetasks.Job) {
		j := &job{Operator: o, Run: run, began: time.Now()}
		err := j.adviseOnRoom(j.work(store.Outlast(ctx, j.outage())))
		return func(state *volumetasks.Job) {
			state.Result, state.Took, state.Err = j.result, time.Since(j.began), ""
			if err != nil {
				state.Err = records.Short(err.Error())
			}
		}
	})
	return nil
}

// Job implements volumetasks.Jobs.
func (o *Operator) Job(owner plan.Ref) volumetasks.Job {
	found := o.runner.Get(owner)
	found.State.Running, found.State.Ended, found.State.Closing = found.Running, found.Ended, o.closing.Load()
	return found.State
}

// Watch implements volumetasks.Jobs.
func (o *Operator) Watch(ctx context.Context, kind string, ended func(types.NamespacedName)) {
	o.runner.Subscribe(ctx, func(owner plan.Ref) {
		if owner.Kind == kind {
			ended(types.NamespacedName{Namespace: owner.Namespace, Name: owner.Name})
		}
	})
	<-ctx.Done()
}

// job is one Run.
type job struct {
	*Operator
	volumetasks.Run
	began  time.Time
	result volumetasks.Result
}

func (j *job) work(ctx context.Context) error {
	if slots := j.slots(); slots != nil {
		free, err := slots.Take(ctx, j.Owner.Namespace)
		if err != nil {
			return err
		}
		defer free()
		j.began = time.Now()
	}
	switch j.Verb {
	case volumetasks.Prepare:
		return j.prepare(ctx)
	case volumetasks.Survey:
		return j.survey(ctx)
	case volumetasks.Fence:
		return j.fence(ctx)
	case volumetasks.SaveOld:
		return j.saveOld(ctx)
	case volumetasks.ConfirmOld:
		return j.confirm(ctx, j.Record.Source.Machine, j.oldFolders())
	case volumetasks.ConfirmNew:
		return j.confirm(ctx, j.Record.Target.Machine, j.newFolders())
	case volumetasks.Publish:
		return j.publish(ctx)
	case volumetasks.Drill:
		return j.drill(ctx)
	case volumetasks.Prune:
		return j.applyRetention(ctx)
	case volumetasks.RemoveOld:
		return j.remove(ctx, j.Record.Source.Machine, j.oldFolders())
	case volumetasks.RemoveNew:
		return j.remove(ctx, j.Record.Target.Machine, j.newFolders())
	default:
		return map[storagev1.Action]func(context.Context) error{storagev1.Move: j.move, storagev1.Backup: j.backup, storagev1.Restore: j.restore}[j.Spec.Action](ctx)
	}
}

func (j *job) slots() *jobs.Slots {
	switch stopped := j.Verb == volumetasks.LastPass && j.Record.Consistency != storagev1.ConsistencyNone &&
		j.Record.Consistency != storagev1.ConsistencyFreeze; {
	case j.Verb == volumetasks.Survey && j.Spec.Action == storagev1.Move:
		return j.surveys
	case j.Verb == volumetasks.Survey:
		return j.searches
	case j.Scheduled && j.Spec.Action == storagev1.Backup && !stopped:
		return j.backups
	}
	return nil
}

func (j *job) cluster() types.NamespacedName {
	return types.NamespacedName{Namespace: j.Owner.Namespace, Name: j.Spec.ClusterName}
}

func (j *job) oldFolders() (list []string) {
	for _, v := range j.Record.Volumes {
		if folder := volumes.FolderOf(&v.Old); folder != "" { // a restored claim may have had none
			list = append(list, folder)
		}
	}
	return list
}

func (j *job) newFolders() (list []string) {
	for _, v := range j.Record.Volumes {
		list = append(list, v.Folder)
	}
	return list
}

func (j *job) setCompiling(compiling bool) {
	j.runner.Update(j.Owner, func(job *jobs.Job[volumetasks.Job]) { job.State.Compiling = compiling })
}

func (j *job) progress(done int64) {
	j.runner.Update(j.Owner, func(job *jobs.Job[volumetasks.Job]) { job.State.Done = done })
}
