// SPDX-License-Identifier: Apache-2.0

// Package drains decides whether the Pods of a Node can leave it, and has the ways past a PodDisruptionBudget that blocks a drain
// (docs/adr/0124-drains-that-cannot-end.md). The Machine's controller offers them in its outcome, because commands do not read the Pods of
// workload clusters.
package drains

import (
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// StopArguments of kubectl take the name and the namespace of a Pod. On a silent Node the deletion never completes.
const StopArguments = "delete pod %s -n %s --wait=false"

// Offer returns the commands that stop a Pod with its grace period. The cordon keeps its successor off the Node.
func Offer(cluster, pod types.NamespacedName) string {
	file := cluster.Name + ".kubeconfig"
	return "to stop a Pod in spite of its budget, run: " +
		shell.Command("slipway get kubeconfig %s -n %s --output-file %s && kubectl --kubeconfig %s "+StopArguments,
			cluster.Name, cluster.Namespace, file, file, pod.Name, pod.Namespace)
}

// Offered returns the Pod of an Offer, which is the awaited object of the Machine's outcome.
func Offered(all []outcomes.Outcome) (pod facts.Subject, found bool) {
	for _, outcome := range all {
		if outcome.Awaited.Kind == "Pod" {
			return outcome.Awaited, true
		}
	}
	return pod, false
}
