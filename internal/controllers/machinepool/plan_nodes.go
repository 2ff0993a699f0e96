// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// nodeActions initializes and deletes the Nodes of a pool without Machines.
func nodeActions(s state) []plan.Action {
	if s.hasMachines || s.infrastructure == nil || !s.provisioned() && len(s.providerIDs) == 0 {
		return nil
	}
	// A kubelet does not register its Node again. If the list may be incomplete, as after kubectl replace, only Nodes that
	// are not Ready are deleted.
	complete := s.provisioned() && len(s.providerIDs) >= int(ptr.Deref(s.infrastructure.Replicas().Current, 0))
	var actions []plan.Action
	for _, node := range managedNodes(s) {
		_, ready := readySince(node)
		if s.listsHost(node.Spec.ProviderID) {
			actions = append(actions, initializeNode(s, node)...)
		} else if complete || !ready {
			actions = append(actions, deleteNode(s, node))
		}
	}
	return actions
}

// managedNodes returns the Nodes without a Machine that are or were in the pool. Their annotations identify them after the
// provider has removed them from its list, also if the status of the pool is lost.
func managedNodes(s state) []*corev1.Node {
	recorded := map[string]bool{}
	for _, id := range slices.Concat(s.providerIDs, s.Pool.Spec.ProviderIDList) {
		recorded[id] = true
	}
	return slices.DeleteFunc(slices.Clone(s.Nodes.Value), func(node *corev1.Node) bool {
		if node.DeletionTimestamp != nil || node.Annotations[clusterv1.MachineAnnotation] != "" {
			return true
		}
		if owner := node.Annotations[clusterv1.OwnerNameAnnotation]; owner != "" {
			return owner != s.Pool.Name || node.Annotations[clusterv1.OwnerKindAnnotation] != kind.Kind
		}
		return !recorded[node.Spec.ProviderID]
	})
}

// initializeNode annotates a Node, and replaces the taint with which it has joined by the taints of the pool.
func initializeNode(s state, node *corev1.Node) []plan.Action {
	var actions []plan.Action
	intent := plan.IntentFor(nodeKind, node)
	intent.SetAnnotations(map[string]string{
		clusterv1.ClusterNameAnnotation: s.Pool.Spec.ClusterName, clusterv1.ClusterNamespaceAnnotation: s.Pool.Namespace,
		clusterv1.OwnerKindAnnotation: kind.Kind, clusterv1.OwnerNameAnnotation: s.Pool.Name,
	})
	if plan.ObjectNeedsApply(nodeKind, node, intent, plan.FieldManager(name), "") {
		actions = append(actions, plan.Apply{Object: intent, Cluster: clusterKey(s.Pool), Reason: "it is a Node of MachinePool " + s.Pool.Name})
	}
	taints := withoutTaint(node.Spec.Taints, clusterv1.NodeUninitializedTaint)
	if len(taints) == len(node.Spec.Taints) {
		return actions
	}
	for _, wanted := range s.template.Taints {
		taint := corev1.Taint{Key: wanted.Key, Value: wanted.Value, Effect: wanted.Effect}
		taints = append(withoutTaint(taints, taint), taint)
	}
	return append(actions, plan.Patch{Ref: nodeRef(s, node), Reason: "it is initialized", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(node.UID)},
		{Op: "test", Path: "/spec/taints", Value: node.Spec.Taints},
		{Op: "replace", Path: "/spec/taints", Value: taints},
	}})
}

func withoutTaint(taints []corev1.Taint, unwanted corev1.Taint) []corev1.Taint {
	return slices.DeleteFunc(slices.Clone(taints), func(taint corev1.Taint) bool { return taint.MatchTaint(&unwanted) })
}

func deleteNode(s state, node *corev1.Node) plan.Action {
	return plan.Delete{Ref: nodeRef(s, node), Takes: plan.Nothing, Reason: "its host has left the pool"}
}

func nodeRef(s state, node *corev1.Node) plan.Ref {
	return plan.Ref{GroupVersionKind: nodeKind, Name: node.Name, UID: node.UID, Cluster: clusterKey(s.Pool)}
}
