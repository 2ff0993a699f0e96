// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// Rebases returns the existing Clusters that dry runs move to another class, and these classes.
func Rebases(dryRuns []DryRunResult) (classes, clusters []types.NamespacedName) {
	for _, run := range dryRuns {
		if run.Before == nil || run.After.GroupVersionKind() != clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind) {
			continue
		}
		before, after := &clusterv1.Cluster{}, &clusterv1.Cluster{}
		readable := fromUnstructured(run.Before, before) && fromUnstructured(run.After, after)
		if readable && before.Spec.Topology.IsDefined() && topology.ClassOf(before) != topology.ClassOf(after) {
			classes, clusters = append(classes, topology.ClassOf(after)), append(clusters, client.ObjectKeyFromObject(after))
		}
	}
	return classes, clusters
}

// changedTopologies returns the Clusters with a class that dry runs create or change, and their classes.
func changedTopologies(dryRuns []DryRunResult) (classes, clusters []types.NamespacedName) {
	for _, run := range dryRuns {
		if run.After.GroupVersionKind() != clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind) || isUnchanged(run) {
			continue
		}
		if cluster := (&clusterv1.Cluster{}); fromUnstructured(run.After, cluster) && cluster.Spec.Topology.IsDefined() {
			classes, clusters = append(classes, topology.ClassOf(cluster)), append(clusters, client.ObjectKeyFromObject(cluster))
		}
	}
	return classes, clusters
}

func sortedUnion(a, b []types.NamespacedName) []types.NamespacedName {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(a, b types.NamespacedName) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(all)
}
