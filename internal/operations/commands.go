// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"strings"
	"sync/atomic"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// ContextHasNamespace is true if a command without -n would not mean the namespace default. Like the environment, it is a
// fact of the process, on which every suggested command depends.
var ContextHasNamespace atomic.Bool

// NamespaceFlag returns " -n NAMESPACE" for a suggested command, or nothing for a namespace default that needs no flag.
func NamespaceFlag(namespace string) shell.Words {
	if namespace == metav1.NamespaceDefault && !ContextHasNamespace.Load() {
		return ""
	}
	return shell.Words(shell.Command(" -n %s", namespace))
}

// ResumeCommand returns the command that resumes a Cluster, or "" if it is not paused.
func ResumeCommand(cluster *clusterv1.Cluster) string {
	namespace := NamespaceFlag(cluster.Namespace)
	if _, moving := cluster.Annotations[clusterv1.MoveAnnotation]; moving { // the fence refuses other ways
		return "repeat the slipway move or pivot that has paused it, or roll that back, also without its target: " + RollbackCommand(cluster)
	}
	if ptr.Deref(cluster.Spec.Paused, false) {
		return shell.Command("slipway rollout resume cluster/%s%s", cluster.Name, namespace)
	}
	if _, annotated := cluster.Annotations[clusterv1.PausedAnnotation]; annotated {
		return shell.Command("kubectl annotate cluster %s%s %s-", cluster.Name, namespace, clusterv1.PausedAnnotation)
	}
	return ""
}

// RollbackCommand returns the command that ends the move of a Cluster without contacting the target.
func RollbackCommand(cluster metav1.Object) string {
	return shell.Command("slipway move %s%s --rollback", cluster.GetName(), NamespaceFlag(cluster.GetNamespace()))
}

// PausedRollouts is the result of PausedBy for a MachineDeployment that still scales.
const PausedRollouts = "spec.paused"

// PausedBy returns the field or annotation that pauses an object, and the command to resume it; empty if it is not
// paused.
func PausedBy(object *unstructured.Unstructured, cluster *clusterv1.Cluster) (cause, resume string) {
	namespace := NamespaceFlag(object.GetNamespace())
	_, annotated := object.GetAnnotations()[clusterv1.PausedAnnotation]
	paused, _, _ := unstructured.NestedBool(object.Object, "spec", "paused")
	kind := strings.ToLower(object.GetKind())
	switch {
	case cluster != nil && ptr.Deref(cluster.Spec.Paused, false):
		return "spec.paused of Cluster " + cluster.Name, ResumeCommand(cluster)
	case annotated && kind != "kubeadmcontrolplane":
		return "annotation " + clusterv1.PausedAnnotation,
			shell.Command("kubectl annotate %s.%s %s%s %s-", kind, object.GroupVersionKind().Group, object.GetName(), namespace, clusterv1.PausedAnnotation)
	case annotated:
		return "annotation " + clusterv1.PausedAnnotation, shell.Command("slipway rollout resume %s/%s%s", kind, object.GetName(), namespace)
	case paused && kind == "machinedeployment":
		return PausedRollouts, shell.Command("slipway rollout resume %s/%s%s", kind, object.GetName(), namespace)
	}
	return "", ""
}
