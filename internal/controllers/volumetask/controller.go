// SPDX-License-Identifier: Apache-2.0

// Package volumetask takes a VolumeTask through the steps that package volumetasks describes.
package volumetask

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Controller returns the controller. It polls the workload cluster while a task runs.
func Controller(jobs volumetasks.Jobs) engine.Controller[Snapshot, storagev1.VolumeTaskStatus] {
	return engine.Controller[Snapshot, storagev1.VolumeTaskStatus]{
		Name: "volumetask", Kind: kind,
		Inputs: []engine.Input{
			engine.For(&storagev1.VolumeTask{}),
			engine.Watches(&storagev1.VolumeTask{}, openTasks).WhenChanged(func(task client.Object) string { return fmt.Sprint(task.GetAnnotations()) }),
			engine.Watches(&storagev1.VolumePolicy{}, openTasks),
			engine.Watches(&clusterv1.Cluster{}, openTasks),
			engine.Watches(&clusterv1.Machine{}, openTasks),
			engine.WatchesSystem(volumetasks.System, func(ctx context.Context, _ engine.Reader, enqueue func(engine.Key)) error {
				jobs.Watch(ctx, kind.Kind, enqueue)
				return nil
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.WritesWorkload(volumeKind, "create", "patch", "delete"),
			engine.WritesWorkload(claimKind, "create", "patch", "delete"),
			engine.WritesWorkload(podKind, "create", "evict", "delete"),
			engine.WritesWorkload(nodeKind, "patch"),
			engine.WritesWorkload(namespaceKind, "create"),
			engine.WritesWorkload(secretKind, "create", "patch", "delete"),
			engine.Operates(volumetasks.System),
		},
		Observe: func(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
			return observe(ctx, reader, key, jobs)
		},
		Object: func(s Snapshot) client.Object {
			if s.Task == nil {
				return nil
			}
			return s.Task
		},
		Plan: Plan,
	}
}

// openTasks returns the tasks of an object's Cluster that have not ended; for a policy, of its namespace.
func openTasks(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	cluster, options := machines.SpecClusterName(object), []client.ListOption{client.InNamespace(object.GetNamespace())}
	if _, isCluster := object.(*clusterv1.Cluster); isCluster {
		cluster = object.GetName()
	}
	if cluster != "" {
		options = append(options, indexes.ForCluster(cluster))
	}
	return engine.KeysWhere(ctx, reader, &storagev1.VolumeTaskList{}, func(task *storagev1.VolumeTask) bool {
		return (cluster == "" || task.Spec.ClusterName == cluster) && (len(task.Finalizers) > 0 || !volumetasks.Step(task.Status.Step).Ended())
	}, options...)
}
