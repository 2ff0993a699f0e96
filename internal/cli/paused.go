// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// resumeCommand returns the command that resumes a Cluster, or "" if it is not paused.
func resumeCommand(cluster *clusterv1.Cluster) string {
	namespace := namespaceFlag(cluster.Namespace)
	if ptr.Deref(cluster.Spec.Paused, false) {
		return shellCommand(`kubectl patch cluster %s%s --type merge -p '{"spec":{"paused":null}}'`, cluster.Name, namespace)
	}
	if _, annotated := cluster.Annotations[clusterv1.PausedAnnotation]; annotated {
		return shellCommand("kubectl annotate cluster %s%s %s-", cluster.Name, namespace, clusterv1.PausedAnnotation)
	}
	return ""
}
