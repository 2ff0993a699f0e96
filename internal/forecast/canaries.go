// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"

	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// withCanaryWarnings adds the new or changed classes and policies whose first Clusters do not exist. Their first change may come much later,
// and from a tool that shows no plan.
func (s *Simulator) withCanaryWarnings(warnings []string, dryRuns []DryRunResult) []string {
	for _, run := range dryRuns {
		key, policy := client.ObjectKeyFromObject(run.After), &maintenancev1.MaintenancePolicy{}
		var limits waves.Limits
		var concerns func(*clusterv1.Cluster) bool
		switch {
		case run.After.GetKind() == clusterv1.ClusterClassKind && !isUnchanged(run): // otherwise the copy may lack its Clusters
			limits = waves.LimitsOf(run.After, 1)
			concerns = func(cluster *clusterv1.Cluster) bool {
				return cluster.Spec.Topology.IsDefined() && topology.ClassOf(cluster) == key
			}
		case run.IsPolicy() && fromUnstructured(run.After, policy) && policy.Spec.PatchVersions != nil:
			limits = waves.ParseLimits("", policy.Spec.PatchVersions.ChangeFirst, 1)
			concerns = func(cluster *clusterv1.Cluster) bool { return windows.Selects(policy, cluster) }
		}
		isCanary := func(cluster *clusterv1.Cluster) bool {
			return concerns(cluster) && limits.First.Matches(labels.Set(cluster.Labels))
		}
		if limits.First == nil || limits.First.Empty() || slices.ContainsFunc(s.clusterObjects(), isCanary) {
			continue
		}
		if warning := run.After.GetKind() + " " + key.String() + ": " + waves.NoCanary(limits); !slices.Contains(warnings, warning) {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}
