// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/creation"
)

// fleetManifests returns the objects of one cluster of a fleet, the Cluster first.
type fleetManifests func(name string) []*unstructured.Unstructured

// fleetManifests evaluates the class of a fleet, if it has one, so that wrong values are refused before anything is written.
func (m *managementCluster) fleetManifests(ctx context.Context, flags fleetFlags, spec creation.Spec) (fleetManifests, error) {
	if !flags.class.isUsed() {
		return func(name string) []*unstructured.Unstructured {
			one := spec
			one.Name = name
			return creation.Manifests(one)
		}, nil
	}
	class, err := m.getClass(ctx, flags.class.key(flags.name))
	if err != nil {
		return nil, err
	}
	cluster, err := creation.ClusterOfClass(&spec, class, flags.class.ClassChoices)
	if err != nil {
		return nil, err
	}
	if _, err := creation.CompleteFromClass(ctx, m.client, &spec, class, cluster); err != nil {
		return nil, err
	}
	if !spec.InMemory {
		return nil, operations.UsageErrorf("--class: ClusterClass %s describes real machines; choose a class of clusters in memory, such as examples/class/memory.yaml", class.Name)
	}
	return func(name string) []*unstructured.Unstructured {
		intent := plan.Intent(clustertree.ClusterKind, cluster)
		intent.SetName(name)
		return []*unstructured.Unstructured{intent}
	}, nil
}
