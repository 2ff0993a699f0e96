// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
)

// Controller returns the controller that reports the progress of ClusterResourceSets.
func Controller() engine.Controller[SetSnapshot, addonsv1.ClusterResourceSetStatus] {
	return engine.Controller[SetSnapshot, addonsv1.ClusterResourceSetStatus]{
		Name: setName, Kind: setKind,
		Inputs: []engine.Input{
			engine.For(&addonsv1.ClusterResourceSet{}),
			engine.Watches(&addonsv1.ClusterResourceSetBinding{}, setsInNamespace),
			engine.Watches(&clusterv1.Cluster{}, setsInNamespace),
			engine.Watches(configMapMetadata(), setsReferencing),
			engine.ReadsUncached(&corev1.ConfigMap{}),
			engine.ReadsUncached(&corev1.Secret{}),
		},
		Outputs: []engine.Output{
			engine.Writes(setKind, "patch", "patch status"),
			engine.Writes(bindingKind, "delete"),
		},
		Observe: observeSet,
		Object: func(s SetSnapshot) client.Object {
			if s.Set == nil {
				return nil
			}
			return s.Set
		},
		Plan: PlanSet,
	}
}

// BindingController returns the controller that applies the resources of ClusterResourceSets to workload
// clusters.
func BindingController() engine.Controller[BindingSnapshot, BindingStatus] {
	return engine.Controller[BindingSnapshot, BindingStatus]{
		Name: bindingName, Kind: clusterKind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}),
			engine.For(&addonsv1.ClusterResourceSetBinding{}), // it has the name of its Cluster
			engine.Watches(&addonsv1.ClusterResourceSet{}, clustersInNamespace),
			engine.Watches(configMapMetadata(), clustersOfConfigMap),
			engine.ReadsUncached(&corev1.ConfigMap{}),
			engine.ReadsUncached(&corev1.Secret{}),
			engine.WatchesWorkloadNodes(func(_ context.Context, _ engine.Reader, event engine.WorkloadEvent) []engine.Key {
				if event.Node != nil {
					return nil
				}
				return []engine.Key{event.Cluster}
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(bindingKind, "create", "patch", "delete"),
			engine.WritesWorkloadAny("create", "patch"),
		},
		Observe: observeBinding,
		Object: func(s BindingSnapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan: PlanBinding,
	}
}

// configMapMetadata watches only metadata. The content is read when it is needed.
func configMapMetadata() client.Object {
	object := &metav1.PartialObjectMetadata{}
	object.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("ConfigMap"))
	return object
}

func setsInNamespace(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	return listSetKeys(ctx, reader, object.GetNamespace(), func(*addonsv1.ClusterResourceSet) bool { return true })
}

func setsReferencing(ctx context.Context, reader engine.Reader, configMap client.Object) []engine.Key {
	return listSetKeys(ctx, reader, configMap.GetNamespace(), func(set *addonsv1.ClusterResourceSet) bool {
		return slices.Contains(set.Spec.Resources, addonsv1.ResourceRef{Kind: "ConfigMap", Name: configMap.GetName()})
	})
}

func listSetKeys(ctx context.Context, reader engine.Reader, namespace string, which func(*addonsv1.ClusterResourceSet) bool) []engine.Key {
	list := &addonsv1.ClusterResourceSetList{}
	if err := reader.List(ctx, list, client.InNamespace(namespace)); err != nil {
		return nil
	}
	var keys []engine.Key
	for i := range list.Items {
		if which(&list.Items[i]) {
			keys = append(keys, client.ObjectKeyFromObject(&list.Items[i]))
		}
	}
	return keys
}

func clustersOfConfigMap(ctx context.Context, reader engine.Reader, configMap client.Object) []engine.Key {
	if len(setsReferencing(ctx, reader, configMap)) == 0 {
		return nil
	}
	return clustersInNamespace(ctx, reader, configMap)
}

func clustersInNamespace(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	list := &clusterv1.ClusterList{}
	if err := reader.List(ctx, list, client.InNamespace(object.GetNamespace())); err != nil {
		return nil
	}
	keys := make([]engine.Key, len(list.Items))
	for i := range list.Items {
		keys[i] = client.ObjectKeyFromObject(&list.Items[i])
	}
	return keys
}
