// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// asCluster returns an empty Cluster for an object of another kind.
func asCluster(object *unstructured.Unstructured) *clusterv1.Cluster {
	cluster := &clusterv1.Cluster{}
	if object.GroupVersionKind() == clustertree.ClusterKind {
		_ = runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, cluster) // the API server has checked the types
	}
	return cluster
}

// checkPins refuses a change of versions that the controller would not follow.
func checkPins(result forecast.DryRunResult, readTree func(client.ObjectKey) (clustertree.Tree, error)) error {
	before, after := asCluster(result.Before), asCluster(result.After)
	if pins := topology.Pins(after); len(pins) == 0 || slices.Equal(pins, topology.Pins(before)) && before.Spec.Topology.Version == after.Spec.Topology.Version {
		return nil
	}
	key := client.ObjectKeyFromObject(after)
	tree, err := readTree(key)
	if err != nil {
		return err
	}
	if err := topology.CheckPins(after, upgrade.ExistingOf(tree)); err != nil {
		return fmt.Errorf("Cluster %s: %w", key, err)
	}
	return nil
}
