// SPDX-License-Identifier: Apache-2.0

package clusterclass

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// Controller returns the ClusterClass controller.
func Controller() engine.Controller[Snapshot, clusterv1.ClusterClassStatus] {
	inputs := []engine.Input{
		engine.For(&clusterv1.ClusterClass{}),
		engine.ReadsUncached(&corev1.Secret{}),
		extensions.Input(),
		engine.Watches(&clusterv1.Cluster{}, func(_ context.Context, _ engine.Reader, o client.Object) []engine.Key {
			if cluster, ok := o.(*clusterv1.Cluster); ok && cluster.Spec.Topology.IsDefined() {
				return []engine.Key{topology.ClassOf(cluster)}
			}
			return nil
		}).WhenChanged(watchedClusterFields),
	}
	for _, role := range templateRoles {
		inputs = append(inputs, engine.WatchesContract(role, classesOfTemplate).WhenChanged(func(template client.Object) string { return fmt.Sprint(template.GetGeneration()) }))
	}
	return engine.Controller[Snapshot, clusterv1.ClusterClassStatus]{
		Name: name, Kind: kind, Inputs: inputs,
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Writes(clusterKind, "patch"),
			engine.Writes(secretKind, "create", "delete"),
		},
		Observe: observe, Remaining: remaining,
		Object: func(s Snapshot) client.Object {
			if s.Class == nil {
				return nil
			}
			return s.Class
		},
		Plan: Plan,
	}
}

// templateRoles are the contract roles of the templates in a class.
var templateRoles = []string{"InfraClusterTemplate", "ControlPlaneTemplate", "InfraMachineTemplate", "InfraMachinePoolTemplate", "BootstrapConfigTemplate"}

func watchedClusterFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok || !cluster.Spec.Topology.IsDefined() {
		return ""
	}
	state := newCluster(cluster)
	return fmt.Sprint(topology.ClassOf(cluster), cluster.DeletionTimestamp != nil, state.Paused, state.Moving, state.LooksComplete,
		cluster.Annotations[topology.RevisionAnnotation], cluster.Annotations[topology.DoneRevisionAnnotation],
		cluster.Labels, state.Kinds, isAvailable(state), problemOf(state), lifecycle.SecretMissing.In(cluster.Status.Conditions))
}

func classesOfTemplate(ctx context.Context, reader engine.Reader, template client.Object) []engine.Key {
	templateKind := template.GetObjectKind().GroupVersionKind().GroupKind()
	return engine.KeysWhere(ctx, reader, &clusterv1.ClusterClassList{}, func(class *clusterv1.ClusterClass) bool {
		return slices.ContainsFunc(topology.TemplatesOf(class), func(used topology.UsedTemplate) bool {
			return used.Ref.Name == template.GetName() && topology.ContractRef(used.Ref).GroupKind() == templateKind
		})
	}, client.InNamespace(template.GetNamespace()))
}
