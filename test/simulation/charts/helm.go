// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/controllers/helmchartproxy"
	"github.com/slipway-project/slipway/internal/controllers/helmreleaseproxy"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const broken = "-broken"

// program is Helm in one process. An operation takes some seconds, and leaves its release pending if the process dies.
type program struct {
	helm.Client
	engine.Workloads
	*run
	process *core.Process
	jobs    map[types.UID]*charts.Job
}

func (r *run) controllers(p *core.Process, operators map[string]engine.Operator) []forecast.Controller {
	h := &program{run: r, process: p, jobs: map[types.UID]*charts.Job{}}
	operators[charts.System] = h
	return []forecast.Controller{core.Adapt(false, helmchartproxy.Controller(h)), func(options engine.StepperOptions) *engine.Stepper {
		h.Workloads, options.Workloads = options.Workloads, h
		return core.Adapt(false, helmreleaseproxy.Controller(h, h))(options)
	}}
}

// Probe gives the fleet the connection of the main cluster, with its faults.
func (h *program) Probe(engine.Key) engine.Probe { return h.Workloads.Probe(core.ClusterKey) }

func (h *program) Watch(context.Context, string, func(types.NamespacedName)) {}

func (h *program) Job(object plan.Ref) *charts.Job {
	if job := h.jobs[object.UID]; job != nil {
		return new(*job)
	}
	return nil
}

func clusterOf(target helm.Target) string {
	return strings.TrimPrefix(string(target.Kubeconfig), "kubeconfig of ")
}

func (h *program) State(_ context.Context, target helm.Target) (helm.Release, error) {
	return h.releases[clusterOf(target)], nil
}

func (h *program) Operate(_ context.Context, operation plan.Operation) error {
	work := operation.(charts.Run)
	last, job := h.jobs[work.Object.UID], &charts.Job{Verb: work.Verb, Inputs: work.Inputs, Attempts: 1}
	if work.Verb == charts.Cancel {
		delete(h.jobs, work.Object.UID)
	}
	if work.Verb == charts.Cancel || last.Running() || h.process.Dead {
		return nil
	}
	if h.jobs[work.Object.UID] = job; last.Of(work) {
		job.Attempts, job.Failures, job.Err = last.Attempts+1, last.Failures, last.Err
	}
	h.begin(work)
	h.sim.After(h.sim.RandomDuration(time.Second, 8*time.Second), func() {
		if !h.process.Dead && h.jobs[work.Object.UID] == job {
			h.end(work, job)
			stepper := slices.IndexFunc(h.process.Steppers, func(s *engine.Stepper) bool { return s.Kind().Kind == work.Object.Kind })
			h.process.Enqueue(stepper, types.NamespacedName{Namespace: work.Object.Namespace, Name: work.Object.Name}, 0)
		}
	})
	return nil
}

func (h *program) begin(work charts.Run) {
	switch cluster, version := clusterOf(work.Request.Target), work.Request.Source.Version; {
	case work.Verb == charts.Uninstall && !h.unselected[cluster]:
		h.sim.ReportViolation(invariantReleaseStays, "%s uninstalls it from %s", h.sim.Actor, cluster)
	case work.Verb == charts.Apply:
		h.releases[cluster] = helm.Release{Revision: h.releases[cluster].Revision + 1, Status: "pending-upgrade", Mark: work.Request.Mark}
		if first := cmp.Or(h.reached[version], cluster); first != cluster {
			h.sim.ReportViolation(invariantFailureStays, "%s reaches %s after %s", version, cluster, first)
		} else if strings.HasSuffix(version, broken) {
			h.reached[version] = cluster
		}
	}
}

func (h *program) end(work charts.Run, job *charts.Job) {
	cluster, version := clusterOf(work.Request.Target), work.Request.Source.Version
	release := h.releases[cluster]
	job.Ended, job.Chart, job.Err = h.process.LocalNow(), helm.Chart{Version: version}, nil
	switch {
	case work.Verb == charts.Uninstall:
		release, h.versions[cluster] = helm.Release{}, ""
	case work.Verb == charts.Settle:
		release.Status = helm.StatusFailed
	case work.Verb != charts.Apply:
	case strings.HasSuffix(version, broken):
		release.Status, job.Err, job.Failures = helm.StatusFailed, &helm.Error{Reason: helm.ReasonReleaseFailed, Message: "a hook failed"}, job.Failures+1
	default:
		release.Status, h.versions[cluster] = helm.StatusDeployed, version
	}
	h.releases[cluster] = release
}
