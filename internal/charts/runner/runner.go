// SPDX-License-Identifier: Apache-2.0

// Package runner implements helm.Client. It runs each operation in a limited child process of this program, whose main
// function must call helmchild.RunIfChild (ADR 84).
package runner

import (
	"cmp"
	"context"

	"github.com/slipway-project/slipway/internal/charts/sources"
	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

// Runner is safe for concurrent use. Its cache and its limits are meant for a whole process.
type Runner struct {
	limits              Limits
	fetcher             *sources.Fetcher
	preparing, releases *jobs.Slots
}

var _ helm.Client = (*Runner)(nil)

// New returns a Runner whose limits fit the memory of its container.
func New() *Runner { return WithLimits(LimitsFor(containerMemory())) }

// WithLimits is New with other limits.
func WithLimits(limits Limits) *Runner {
	r := &Runner{limits: limits, preparing: jobs.NewSlots(limits.Preparing), releases: jobs.NewSlots(limits.Releases)}
	r.fetcher = sources.New(func(ctx context.Context, source helm.Source, index []byte) (sources.Entry, error) {
		answer, err := r.run(ctx, Job{Operation: Select, Request: helm.Request{Source: source}, Payload: index})
		return answer.Entry, err
	})
	return r
}

// Resolve implements helm.Client.
func (r *Runner) Resolve(ctx context.Context, source helm.Source) (helm.Chart, error) {
	found, err := r.fetcher.Fetch(ctx, source)
	return found.Chart, err
}

// Apply implements helm.Client.
func (r *Runner) Apply(ctx context.Context, request helm.Request) (helm.Release, error) {
	// An unreachable cluster must not occupy a process.
	before, err := r.State(ctx, request.Target)
	if err != nil {
		return before, err
	}
	found, err := r.fetcher.Fetch(ctx, request.Source)
	if err == nil {
		_, err = r.change(ctx, Job{Operation: Apply, Request: request, Chart: found.Chart, Payload: found.Archive})
	} else if Unfinished(before.Status) {
		// The release must not stay pending while its repository is down. The next call repeats a failed attempt.
		_ = r.Settle(ctx, request)
	}
	after, stateErr := r.State(ctx, request.Target)
	return after, cmp.Or(err, stateErr)
}

// Settle implements helm.Client.
func (r *Runner) Settle(ctx context.Context, request helm.Request) error {
	_, err := r.change(ctx, Job{Operation: Settle, Request: request})
	return err
}

// Uninstall implements helm.Client.
func (r *Runner) Uninstall(ctx context.Context, request helm.Request) error {
	state, err := r.State(ctx, request.Target)
	if err == nil && state.Revision > 0 && state.Status != helm.StatusUninstalled {
		_, err = r.change(ctx, Job{Operation: Uninstall, Request: request})
	}
	return err
}

// Render implements helm.Client.
func (r *Runner) Render(ctx context.Context, request helm.Request) (_ helm.Rendered, err error) {
	var found sources.Package
	if !request.Removal {
		found, err = r.fetcher.Fetch(ctx, request.Source)
	}
	if err == nil && len(request.Kubeconfig) > 0 {
		_, err = r.State(ctx, request.Target)
	}
	if err != nil {
		return helm.Rendered{}, err
	}
	answer, err := r.run(ctx, Job{Operation: Render, Request: request, Chart: found.Chart, Payload: found.Archive})
	return answer.Rendered, err
}

// change runs a job that can wait for minutes.
func (r *Runner) change(ctx context.Context, job Job) (Answer, error) {
	free, err := r.releases.Take(ctx, job.Source.Namespace)
	if err != nil {
		return Answer{}, err
	}
	defer free()
	return r.run(ctx, job)
}
