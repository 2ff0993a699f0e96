// SPDX-License-Identifier: Apache-2.0

// Package reach reads from a Node whether the Pod network connects it with the other Nodes (docs/adr/0120-proof-before-service.md).
package reach

import (
	corev1 "k8s.io/api/core/v1"
)

// NoPeerReason is the reason of the condition NetworkUnavailable while no other Node answers the agent of the Pod network.
// The condition stays False if all Nodes have lost each other, so that they still take Pods.
const NoPeerReason = "NoPeerAnswers"

// CutOff reports whether the Pods of a Node are known to be unreachable from the other Nodes. why is the Pod network's own message.
// It is false for a Node whose network reports nothing, and says nothing about the Node's readiness.
func CutOff(node *corev1.Node) (cutOff bool, why string) {
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeNetworkUnavailable && (c.Status == corev1.ConditionTrue || c.Reason == NoPeerReason) {
			return true, c.Message
		}
	}
	return false, ""
}
