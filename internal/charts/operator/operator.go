// SPDX-License-Identifier: Apache-2.0

// Package operator runs Helm in the background, because one operation can take longer than a worker of a controller may wait.
package operator

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Jobs is the operator of charts.System, and implements charts.Jobs.
type Jobs struct {
	client helm.Client
	runner *jobs.Runner[plan.Ref, *charts.Job]
}

// New returns an operator whose jobs end with the context.
func New(process context.Context, to helm.Client) *Jobs {
	return &Jobs{client: to, runner: jobs.New[plan.Ref, *charts.Job](process)}
}

// Operate starts or cancels a job, and returns at once.
func (j *Jobs) Operate(_ context.Context, operation plan.Operation) error {
	run, ok := operation.(charts.Run)
	if !ok {
		return fmt.Errorf("%T is no operation of Helm", operation)
	}
	if run.Verb == charts.Cancel {
		j.runner.Cancel(run.Object)
		return nil
	}
	next := charts.Job{Verb: run.Verb, Inputs: run.Inputs, Attempts: 1}
	j.runner.Start(run.Object, func(job *jobs.Job[*charts.Job]) bool {
		if last := job.State; last.Of(run) {
			next.Attempts, next.Failures, next.Err = last.Attempts+1, last.Failures, last.Err
		}
		job.State = new(next)
		return true
	}, func(ctx context.Context) func(**charts.Job) {
		chart, err := j.call(ctx, run)
		next.Ended, next.Chart = time.Now(), chart
		if err == nil {
			next.Err, next.Failures = nil, 0
		} else {
			next.Err = helm.WithReason(helm.ReasonReleaseFailed, err)
			if next.Failed() {
				next.Failures++
			}
		}
		return func(job **charts.Job) { *job = &next }
	})
	return nil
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
				return helm.Chart{}, &helm.Error{Reason: cause.Reason, Message: charts.SuccessorFails + cause.Message, OfSuccessor: true}
			}
		}
		return helm.Chart{}, j.client.Uninstall(ctx, run.Request)
	default:
		_, err := j.client.Apply(ctx, run.Request)
		return helm.Chart{}, err
	}
}

// Job implements charts.Jobs.
func (j *Jobs) Job(object plan.Ref) *charts.Job { return j.runner.Get(object).State }

// Watch implements charts.Jobs.
func (j *Jobs) Watch(ctx context.Context, kind string, ended func(types.NamespacedName)) {
	j.runner.Subscribe(ctx, func(object plan.Ref) {
		if object.Kind == kind {
			ended(types.NamespacedName{Namespace: object.Namespace, Name: object.Name})
		}
	})
	<-ctx.Done()
}
