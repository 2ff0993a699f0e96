// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/snapshots"
)

// snapshotJobs saves the snapshots of one process. It is its etcdsnapshot.Jobs and its operator.
type snapshotJobs struct {
	process *process
	last    *snapshots.Job
}

func (j *snapshotJobs) Job(engine.Key) *snapshots.Job { return j.last }

// Watch has no work, because Operate wakes the controller.
func (*snapshotJobs) Watch(context.Context, func(engine.Key)) {}

func (j *snapshotJobs) Operate(_ context.Context, operation plan.Operation) error {
	p, sim := j.process, j.process.sim
	job := &snapshots.Job{Take: operation.(snapshots.Take)}
	j.last = job
	sim.after(sim.randomDuration(time.Second, 10*time.Second), func() {
		job.Result = &snapshots.Attempt{Demand: job.Take.Demand, Time: sim.now.Truncate(time.Second)}
		switch r := sim.recovery; {
		case p.dead || sim != sim.home():
			job.Result.Problem = "the process has lost the Cluster"
		case r.storeFails:
			job.Result.Problem = errStore.Error()
		case !sim.workload.reachable():
			job.Result.Problem = "no API server answers"
		default:
			r.takeSnapshot()
			job.Result.Name = r.snapshots[len(r.snapshots)-1].Name
			sim.logf("%s is saved; occasion: %s", job.Result.Name, job.Take.Reason)
		}
		p.wake("etcdsnapshot", clusterKey)
	})
	return nil
}

func (sim *simulation) addSnapshotPolicy() {
	policy := &etcdv1.EtcdSnapshotPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "all"}}
	policy.Spec = etcdv1.EtcdSnapshotPolicySpec{Schedule: etcdv1.Schedule{Every: "168h"}, Store: etcdv1.Store{Folder: "all"}, Recipients: []string{"age1"}}
	if err := client.IgnoreAlreadyExists(sim.store.Create(sim.runner.ctx, policy)); err != nil {
		sim.reportViolation(invariantSimulator, "create the policy: %v", err)
	}
}

// identity returns the keys on which a snapshot from now depends.
func (sim *simulation) identity() snapshots.Identity {
	identity, _ := snapshots.NewIdentity(clusterName, bootstrapv1.KubeadmConfigSpec{}, func(name string) (map[string][]byte, error) {
		secret := &corev1.Secret{}
		err := sim.store.Get(sim.runner.ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret)
		return secret.Data, client.IgnoreNotFound(err)
	})
	return identity
}
