// SPDX-License-Identifier: Apache-2.0

package etcdsnapshot

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Jobs reports on the operations that this process has started.
type Jobs interface {
	// Job returns the last job for a Cluster; nil if there is none.
	Job(cluster engine.Key) *snapshots.Job
	// Watch reports the end of each job until the context ends.
	Watch(ctx context.Context, ended func(engine.Key))
}

// Controller returns the controller that saves snapshots.
func Controller(jobs Jobs) engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: "etcdsnapshot", Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}).WhenChanged(watchedClusterFields),
			engine.Watches(&etcdv1.EtcdSnapshotPolicy{}, clustersOfNamespace),
			engine.Watches(&controlplanev1.KubeadmControlPlane{}, clustersOfControlPlane).WhenChanged(generation),
			engine.Watches(&clusterv1.Machine{}, clusterOfMachine).WhenChanged(watchedMachineFields),
			engine.ReadsUncached(&corev1.Secret{}),
			engine.WatchesSystem(snapshots.System, func(ctx context.Context, _ engine.Reader, enqueue func(engine.Key)) error {
				jobs.Watch(ctx, enqueue)
				return nil
			}),
		},
		Outputs: []engine.Output{engine.Writes(kind, "patch", "patch status"), engine.Operates(snapshots.System)},
		Observe: func(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
			return observe(ctx, reader, key, jobs)
		},
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan:   Plan,
		Gauges: []engine.Gauge[Snapshot]{timeGauge, deadlineGauge, failuresGauge},
	}
}

var (
	timeGauge = engine.Gauge[Snapshot]{
		Name:    "slipway_etcd_snapshot_timestamp_seconds",
		Help:    "When the last verified snapshot of a cluster's etcd was taken, in seconds since 1970; 0 before the first.",
		Labels:  []string{"namespace", "cluster"},
		Samples: sample(func(_ Snapshot, record snapshots.Record) int64 { return max(record.Saved.Time.Unix(), 0) }),
	}
	deadlineGauge = engine.Gauge[Snapshot]{
		Name:    "slipway_etcd_snapshot_deadline_timestamp_seconds",
		Help:    "When the next snapshot of a cluster's etcd is overdue, in seconds since 1970.",
		Labels:  []string{"namespace", "cluster"},
		Samples: sample(func(s Snapshot, record snapshots.Record) int64 { return deadline(s, record).Unix() }),
	}
	failuresGauge = engine.Gauge[Snapshot]{
		Name:    "slipway_etcd_snapshot_failures",
		Help:    "Failed attempts since the last verified snapshot of a cluster's etcd.",
		Labels:  []string{"namespace", "cluster"},
		Samples: sample(func(_ Snapshot, record snapshots.Record) int64 { return int64(record.Failures) }),
	}
)

func sample(value func(Snapshot, snapshots.Record) int64) func(Snapshot, plan.Outcome) []engine.Sample {
	return func(s Snapshot, _ plan.Outcome) []engine.Sample {
		record, found := snapshots.RecordOf(s.Cluster)
		if !found || s.Policy == nil || record.Failed.Unsupported {
			return nil
		}
		return []engine.Sample{{Labels: []string{s.Cluster.Namespace, s.Cluster.Name}, Value: float64(value(s, record))}}
	}
}

func generation(object client.Object) string { return fmt.Sprint(object.GetGeneration()) }

// watchedClusterFields leaves out most of the status, which changes with each Machine.
func watchedClusterFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok {
		return ""
	}
	return fmt.Sprint(cluster.Generation, cluster.DeletionTimestamp != nil, cluster.Labels, cluster.Annotations,
		conditions.Find(cluster.Status.Conditions, etcdv1.EtcdSnapshotCurrentCondition))
}

func watchedMachineFields(object client.Object) string {
	machine, ok := object.(*clusterv1.Machine)
	if !ok || !machines.IsControlPlane(machine) {
		return ""
	}
	return fmt.Sprint(inplace.DataVersion(machine), hasHealthyMember(machine))
}

func clustersOfNamespace(ctx context.Context, reader engine.Reader, policy client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.ClusterList{}, func(*clusterv1.Cluster) bool { return true }, client.InNamespace(policy.GetNamespace()))
}

func clustersOfControlPlane(ctx context.Context, reader engine.Reader, controlPlane client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.ClusterList{}, func(cluster *clusterv1.Cluster) bool {
		return cluster.Spec.ControlPlaneRef.Name == controlPlane.GetName()
	}, client.InNamespace(controlPlane.GetNamespace()), indexes.Referencing(controlPlane.GetName()))
}

func clusterOfMachine(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
	machine, ok := object.(*clusterv1.Machine)
	if !ok || !machines.IsControlPlane(machine) {
		return nil
	}
	return []engine.Key{{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}}
}
