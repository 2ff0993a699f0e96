// SPDX-License-Identifier: Apache-2.0

package mixed

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/controllers/etcdsnapshot"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/restores"
)

// snapshotJobs saves the snapshots of one process. It is its etcdsnapshot.Jobs and its operator.
type snapshotJobs struct {
	process *core.Process
	last    *snapshots.Job
}

// addSnapshots gives a process the controller of snapshots.
func addSnapshots(p *core.Process, operators map[string]engine.Operator) []forecast.Controller {
	jobs := &snapshotJobs{process: p}
	operators[snapshots.System] = jobs
	return []forecast.Controller{core.Adapt(p.Sim.NextVersion, etcdsnapshot.Controller(jobs))}
}

func (j *snapshotJobs) Job(engine.Key) *snapshots.Job { return j.last }

// Watch has no work, because Operate wakes the controller.
func (*snapshotJobs) Watch(context.Context, func(engine.Key)) {}

func (j *snapshotJobs) Operate(_ context.Context, operation plan.Operation) error {
	p, sim := j.process, j.process.Sim
	job := &snapshots.Job{Take: operation.(snapshots.Take)}
	j.last = job
	sim.After(sim.RandomDuration(time.Second, 10*time.Second), func() {
		job.Result = &snapshots.Attempt{Demand: job.Take.Demand, Time: sim.Now.Truncate(time.Second)}
		switch r := runOf(sim).restores; {
		case p.Dead || sim != sim.Home():
			job.Result.Problem = "the process has lost the Cluster"
		case r.StoreFails:
			job.Result.Problem = restores.ErrStore.Error()
		case !sim.Workload.Reachable():
			job.Result.Problem = "no API server answers"
		default:
			r.TakeSnapshot()
			job.Result.Name = r.Snapshots[len(r.Snapshots)-1].Name
			sim.Logf("%s is saved; occasion: %s", job.Result.Name, job.Take.Reason)
		}
		p.Wake("etcdsnapshot", core.ClusterKey)
	})
	return nil
}

func addSnapshotPolicy(sim *core.Simulation) {
	policy := &etcdv1.EtcdSnapshotPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: core.Namespace, Name: "all"}}
	policy.Spec = etcdv1.EtcdSnapshotPolicySpec{Schedule: etcdv1.Schedule{Every: "168h"}, Store: etcdv1.Store{Folder: "all"}, Recipients: []string{"age1"}}
	if err := client.IgnoreAlreadyExists(sim.Store.Create(sim.Runner.Context, policy)); err != nil {
		sim.ReportViolation(core.InvariantSimulator, "create the policy: %v", err)
	}
}
