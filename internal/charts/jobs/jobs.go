// SPDX-License-Identifier: Apache-2.0

// Package jobs runs Helm in the background, because one operation can take longer than a worker of a controller may wait.
package jobs

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/charts"
	"github.com/slipway-project/slipway/internal/model/helm"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// retention is longer than each pause between two attempts.
const retention = time.Hour

// Jobs is the operator of charts.System, and implements charts.Jobs.
type Jobs struct {
	// process ends all jobs.
	process context.Context
	client  helm.Client
	// ended has a channel for each kind.
	ended map[string]chan types.NamespacedName

	mu       sync.Mutex
	byObject map[types.UID]*job
}

type job struct {
	charts.Job
	cancel context.CancelFunc
}

// New returns an operator whose jobs end with the context.
func New(process context.Context, to helm.Client) *Jobs {
	return &Jobs{process: process, client: to, byObject: map[types.UID]*job{}, ended: map[string]chan types.NamespacedName{
		charts.ChartKind.Kind: make(chan types.NamespacedName), charts.ReleaseKind.Kind: make(chan types.NamespacedName),
	}}
}

// Operate starts or cancels a job, and returns at once.
func (j *Jobs) Operate(_ context.Context, operation plan.Operation) error {
	run, ok := operation.(charts.Run)
	if !ok {
		return fmt.Errorf("%T is no operation of Helm", operation)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	last := j.byObject[run.Object.UID]
	if last != nil && run.Verb == charts.Cancel {
		last.cancel()
	}
	if run.Verb == charts.Cancel || last != nil && last.Running() {
		return nil
	}
	maps.DeleteFunc(j.byObject, func(_ types.UID, old *job) bool { return !old.Running() && time.Since(old.Ended) > retention })
	ctx, cancel := context.WithCancel(j.process)
	next := &job{Job: charts.Job{Verb: run.Verb, Inputs: run.Inputs, Attempts: 1}, cancel: cancel}
	if last != nil && last.Of(run) {
		next.Attempts, next.Failures, next.Err = last.Attempts+1, last.Failures, last.Err
	}
	j.byObject[run.Object.UID] = next
	go j.work(ctx, run, next)
	return nil
}

func (j *Jobs) work(ctx context.Context, run charts.Run, current *job) {
	defer current.cancel()
	chart, err := j.call(ctx, run)
	j.mu.Lock()
	current.Ended, current.Chart = time.Now(), chart
	switch {
	case ctx.Err() != nil:
		delete(j.byObject, run.Object.UID)
	case err == nil:
		current.Err, current.Failures = nil, 0
	default:
		if current.Err = helm.WithReason(helm.ReasonReleaseFailed, err); current.Failed() {
			current.Failures++
		}
	}
	j.mu.Unlock()
	select {
	case j.ended[run.Object.Kind] <- types.NamespacedName{Namespace: run.Object.Namespace, Name: run.Object.Name}:
	case <-j.process.Done():
	}
}

func (j *Jobs) call(ctx context.Context, run charts.Run) (helm.Chart, error) {
	switch run.Verb {
	case charts.Resolve:
		return j.client.Resolve(ctx, run.Request.Source)
	case charts.Settle:
		return helm.Chart{}, j.client.Settle(ctx, run.Request)
	case charts.Uninstall:
		if next := run.Request; next.Successor.Name != "" {
			next.Predecessor, next.Namespace, next.Name = types.NamespacedName{Namespace: next.Namespace, Name: next.Name}, next.Successor.Namespace, next.Successor.Name
			if _, err := j.client.Render(ctx, next); err != nil {
				cause := helm.WithReason(helm.ReasonReleaseFailed, err)
				return helm.Chart{}, &helm.Error{Reason: cause.Reason, Message: charts.SuccessorFails + cause.Message}
			}
		}
		return helm.Chart{}, j.client.Uninstall(ctx, run.Request)
	default:
		_, err := j.client.Apply(ctx, run.Request)
		return helm.Chart{}, err
	}
}

// Job implements charts.Jobs.
func (j *Jobs) Job(object types.UID) *charts.Job {
	j.mu.Lock()
	defer j.mu.Unlock()
	if found := j.byObject[object]; found != nil {
		return new(found.Job)
	}
	return nil
}

// Watch implements charts.Jobs.
func (j *Jobs) Watch(ctx context.Context, kind string, ended func(types.NamespacedName)) {
	for {
		select {
		case key := <-j.ended[kind]:
			ended(key)
		case <-ctx.Done():
			return
		}
	}
}
