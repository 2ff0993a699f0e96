// SPDX-License-Identifier: Apache-2.0

// Package volumepolicy applies a VolumePolicy to a Cluster. It creates the VolumeTasks for backups and for deleted Machines, one at a time, and writes
// the notes of the Machines. Without a policy too, it reports missing folders and stopped Pods, and deletes the tasks of commands.
package volumepolicy

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Controller returns the controller. Clusters without a policy, volumes and tasks cause no request.
func Controller(jobs volumetasks.Jobs) engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: "volumepolicy", Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}).WhenChanged(watchedClusterFields),
			engine.Watches(&storagev1.VolumePolicy{}, func(ctx context.Context, reader engine.Reader, policy client.Object) []engine.Key {
				return engine.KeysWhere(ctx, reader, &clusterv1.ClusterList{}, func(*clusterv1.Cluster) bool { return true }, client.InNamespace(policy.GetNamespace()))
			}),
			engine.Watches(&storagev1.VolumeTask{}, clusterOf),
			engine.Watches(&clusterv1.Machine{}, clusterOf).WhenChanged(watchedMachineFields),
			engine.WatchesWorkloadNodes(clusterOfEvent),
			engine.ReadsUncached(&corev1.Secret{}),
			engine.WatchesSystem(volumetasks.System, func(ctx context.Context, _ engine.Reader, enqueue func(engine.Key)) error {
				jobs.Watch(ctx, kind.Kind, enqueue)
				return nil
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"), engine.Writes(machineKind, "patch"), engine.Writes(secretKind, "create"),
			engine.Writes(volumetasks.TaskKind, "create", "delete"), engine.Operates(volumetasks.System),
		},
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
		Gauges: []engine.Gauge[Snapshot]{deadlineGauge},
	}
}

var deadlineGauge = engine.Gauge[Snapshot]{
	Name:   "slipway_volume_backup_deadline_timestamp_seconds",
	Help:   "When the next backup of a cluster's volumes is overdue, in seconds since 1970.",
	Labels: []string{"namespace", "cluster"},
	Samples: func(s Snapshot, _ plan.Outcome) []engine.Sample {
		oldest := newState(s).oldest()
		if oldest == nil {
			return nil
		}
		return []engine.Sample{{Labels: []string{s.Cluster.Namespace, s.Cluster.Name}, Value: float64(oldest.deadline.Unix())}}
	},
}

func clusterOf(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
	return []engine.Key{{Namespace: object.GetNamespace(), Name: machines.SpecClusterName(object)}}
}

// clusterOfEvent leaves out ready Nodes, whose volumes reach this controller through their Machines.
func clusterOfEvent(_ context.Context, _ engine.Reader, event engine.WorkloadEvent) []engine.Key {
	if conditions.NodeReady(event.Node) {
		return nil
	}
	return []engine.Key{event.Cluster}
}

func watchedClusterFields(object client.Object) string {
	cluster := object.(*clusterv1.Cluster)
	return fmt.Sprint(cluster.Generation, cluster.DeletionTimestamp != nil, cluster.Labels, cluster.Annotations, ownConditions(cluster))
}

func watchedMachineFields(object client.Object) string {
	machine := object.(*clusterv1.Machine)
	if !volumetasks.HasAgent(machine) {
		return ""
	}
	fields := fmt.Sprint(machine.Annotations, machines.Deleting(machine), volumes.Answers(machine))
	if machine.Annotations[volumes.RecordAnnotation] == "" {
		return fields + bootID(machine)
	}
	return fields + bootOf(machine)
}
