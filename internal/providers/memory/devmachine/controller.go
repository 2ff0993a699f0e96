// SPDX-License-Identifier: Apache-2.0

package devmachine

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
	"github.com/slipway-project/slipway/internal/providers/memory/operations"
)

// Controller returns the DevMachine controller.
func Controller(server *clusters.Server) engine.Controller[Snapshot, infrav1.DevMachineStatus] {
	return engine.Controller[Snapshot, infrav1.DevMachineStatus]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&infrav1.DevMachine{}),
			engine.Watches(&clusterv1.Machine{}, func(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
				ref := object.(*clusterv1.Machine).Spec.InfrastructureRef
				if ref.Kind != kind.Kind || ref.APIGroup != kind.Group {
					return nil
				}
				return []engine.Key{{Namespace: object.GetNamespace(), Name: ref.Name}}
			}),
			engine.Watches(&clusterv1.Cluster{}, func(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
				return keysOfCluster(ctx, reader, client.ObjectKeyFromObject(object))
			}).WhenChanged(clusterFacts),
			// The Secret with the bootstrap data, which is read when the Node starts.
			engine.ReadsUncached(&corev1.Secret{}),
			engine.WatchesSystem(operations.System, func(ctx context.Context, reader engine.Reader, enqueue func(engine.Key)) error {
				server.WatchOpened(ctx, func(cluster engine.Key) {
					for _, key := range keysOfCluster(ctx, reader, cluster) {
						enqueue(key)
					}
				})
				return nil
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Operates(operations.System),
		},
		Observe: observe(server), Complete: complete,
		Object: func(s Snapshot) client.Object {
			if s.DevMachine == nil {
				return nil
			}
			return s.DevMachine
		},
		DebouncedStatusFields: []string{"addresses"},
		Plan:                  Plan,
	}
}

func keysOfCluster(ctx context.Context, reader engine.Reader, cluster engine.Key) []engine.Key {
	list := &infrav1.DevMachineList{}
	if err := reader.List(ctx, list, client.InNamespace(cluster.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: cluster.Name}, indexes.ForCluster(cluster.Name)); err != nil {
		return nil
	}
	keys := make([]engine.Key, len(list.Items))
	for i := range list.Items {
		keys[i] = client.ObjectKeyFromObject(&list.Items[i])
	}
	return keys
}

// clusterFacts returns the fields of a Cluster that affect its machines.
func clusterFacts(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok {
		return ""
	}
	paused := cluster.Spec.Paused != nil && *cluster.Spec.Paused
	return fmt.Sprint(paused, ptr.Deref(cluster.Status.Initialization.InfrastructureProvisioned, false))
}

// complete leaves a DevMachine in a container to its own controller.
func complete(object *unstructured.Unstructured) {
	if _, inMemory, _ := unstructured.NestedFieldNoCopy(object.Object, "spec", "backend", "inMemory"); inMemory {
		controllerutil.AddFinalizer(object, infrav1.DevMachineFinalizer)
	}
}
