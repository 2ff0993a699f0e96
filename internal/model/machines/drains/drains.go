// SPDX-License-Identifier: Apache-2.0

// Package drains has the way past a PodDisruptionBudget that blocks a drain. The Machine's controller offers it in a message, because
// commands do not read the Pods of workload clusters.
package drains

import (
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// StopArguments of kubectl take the name and the namespace of a Pod. On a silent Node the deletion never completes.
	StopArguments = "delete pod %s -n %s --wait=false"

	opening = "to stop a Pod in spite of its budget, run: "
)

// offered includes the last flag, so that a shortened message names no other Pod.
var offered = regexp.MustCompile(opening + `[^;\n]* ` + strings.ReplaceAll(StopArguments, "%s", `([a-z0-9][a-z0-9.-]*)`))

// Offer returns the commands that stop a Pod with its grace period. The cordon keeps its successor off the Node.
func Offer(cluster, pod types.NamespacedName) string {
	file := cluster.Name + ".kubeconfig"
	return opening + shell.Command("slipway get kubeconfig %s -n %s --output-file %s && kubectl --kubeconfig %s "+StopArguments,
		cluster.Name, cluster.Namespace, file, file, pod.Name, pod.Namespace)
}

// Offered returns the Pod of the Offer in a message.
func Offered(message string) (pod types.NamespacedName, found bool) {
	parts := offered.FindStringSubmatch(message)
	if parts == nil {
		return pod, false
	}
	return types.NamespacedName{Name: parts[1], Namespace: parts[2]}, true
}

// WithoutOffer is for a drain that has ended. Without the cordon, a stopped Pod would only return.
func WithoutOffer(message string) string {
	before, _, _ := strings.Cut(message, "; "+opening)
	return before
}
