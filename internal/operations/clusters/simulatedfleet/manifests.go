// SPDX-License-Identifier: Apache-2.0

package simulatedfleet

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Manifests returns the objects of one cluster of a fleet, the Cluster first.
type Manifests func(name string) []*unstructured.Unstructured

// OfSpec returns the manifests of clusters without a class.
func OfSpec(spec creation.Spec) Manifests {
	return func(name string) []*unstructured.Unstructured {
		one := spec
		one.Name = name
		return creation.Manifests(one)
	}
}

// OfClass evaluates the class, so that wrong values are refused before anything is written.
func OfClass(ctx context.Context, c client.Client, spec creation.Spec, class *clusterv1.ClusterClass, choices creation.ClassChoices) (Manifests, error) {
	cluster, err := creation.ClusterOfClass(&spec, class, choices)
	if err != nil {
		return nil, err
	}
	if _, err := creation.CompleteFromClass(ctx, c, &spec, class, cluster); err != nil {
		return nil, err
	}
	if !spec.InMemory {
		return nil, operations.UsageErrorf("--class: ClusterClass %s describes real machines; "+
			"choose a class of clusters in memory, such as examples/class/memory.yaml", class.Name)
	}
	return func(name string) []*unstructured.Unstructured {
		intent := plan.Intent(clustertree.ClusterKind, cluster)
		intent.SetName(name)
		return []*unstructured.Unstructured{intent}
	}, nil
}
