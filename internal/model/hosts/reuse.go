// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// LastClusterAnnotation on a Host names the Cluster that it has served last, which takes it again in spite of routes into its ranges.
const LastClusterAnnotation = "slipway.dev/last-cluster"

// identityOf survives a move, and differs for a later Cluster of the same name.
func identityOf(cluster *clusterv1.Cluster) string {
	return cluster.Name + " " + lifecycle.Created(cluster).UTC().Format(time.RFC3339)
}

// RememberCluster returns the changes of a Host whose node ends. The host's own routes are only known after its clean-up, when a refusal
// would leave the cluster without this node.
func (n Need) RememberCluster(host *hostsv1.Host) []plan.PatchOperation {
	if len(n.Ranges) == 0 {
		return nil
	}
	change := inplace.SetAnnotation(host, LastClusterAnnotation, n.identity)
	if len(host.Annotations) > 0 {
		return []plan.PatchOperation{change}
	}
	// The first annotation replaces the whole map, to which a pause may just have been added.
	return []plan.PatchOperation{{Op: "test", Path: "/metadata/resourceVersion", Value: host.ResourceVersion}, change}
}

func (n Need) acceptsRoutes(host *hostsv1.Host) bool {
	last, served := host.Annotations[LastClusterAnnotation]
	return served && last == n.identity || slices.Contains(host.Spec.IgnoreChecks, hostsv1.CheckRoutes)
}

// LastingErrors returns the findings of a Host in use that would make it unfit after its clean-up.
func LastingErrors(host *hostsv1.Host) (list []hostsv1.Finding) {
	lasting := []hostsv1.Check{hostsv1.CheckSystem, hostsv1.CheckKernel, hostsv1.CheckCgroupV2, hostsv1.CheckClock, hostsv1.CheckFirewall}
	for _, finding := range host.Status.Findings {
		// Another runtime is only a warning while the node runs.
		if finding.Check == hostsv1.CheckRuntime || finding.Severity == hostsv1.SeverityError && slices.Contains(lasting, finding.Check) {
			finding.Severity = hostsv1.SeverityError
			list = append(list, finding)
		}
	}
	return list
}
