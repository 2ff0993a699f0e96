// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// ProviderIDPrefix begins the provider ID of each Node on a Host.
const ProviderIDPrefix = "slipway://"

// NodeKind is the kind of Nodes.
var NodeKind = corev1.SchemeGroupVersion.WithKind("Node")

// HostOfNode returns the name of the Host in a Node's provider ID; empty for a Node of another provider.
func HostOfNode(node *corev1.Node) string {
	rest, ours := strings.CutPrefix(node.Spec.ProviderID, ProviderIDPrefix)
	if !ours {
		return ""
	}
	name, _, _ := strings.Cut(rest, "/")
	return name
}

// Silent reports whether the kubelet of a Node has stopped to report.
func Silent(node *corev1.Node) bool {
	return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionUnknown
	})
}

// DeleteNodes deletes the Nodes of earlier machines. A host that was off while its Machine was deleted registers its Node again when it boots.
func DeleteNodes(cluster *clusterv1.Cluster, nodes []corev1.Node) []plan.Action {
	var actions []plan.Action
	for _, node := range slices.SortedFunc(slices.Values(nodes), func(a, b corev1.Node) int { return strings.Compare(a.Name, b.Name) }) {
		ref := plan.RefTo(NodeKind, &node)
		ref.Cluster = types.NamespacedName{Namespace: cluster.Namespace, Name: cluster.Name}
		actions = append(actions, plan.Delete{Ref: ref, Takes: plan.Nothing, Reason: "an earlier machine on Host " + HostOfNode(&node) + " has left it"})
	}
	return actions
}
