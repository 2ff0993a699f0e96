// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// hookPrefixes are the annotation prefixes of the hooks that a Machine waits for, by the reason of its condition Deleting.
var hookPrefixes = map[string]string{
	clusterv1.WaitingForPreDrainHookReason:     clusterv1.PreDrainDeleteHookAnnotationPrefix,
	clusterv1.WaitingForPreTerminateHookReason: clusterv1.PreTerminateDeleteHookAnnotationPrefix,
}

// DeletionHooks returns the hooks that delay the deletion of a Machine, by the reason of its condition Deleting.
// Slipway's controllers remove their own hooks after their work.
func DeletionHooks(machine metav1.Object, reason string) (own, others []string) {
	prefix := hookPrefixes[reason]
	if prefix == "" {
		return nil, nil
	}
	return machines.DeletionHooks(machine, prefix)
}

// WaitsForEtcdRemoval reports whether the deletion of a Machine only waits until its control plane has removed the etcd
// member.
func WaitsForEtcdRemoval(object clustertree.Object) bool {
	condition := NotReady(object)
	if object.Kind != clustertree.MachineKind.Kind || condition == nil {
		return false
	}
	own, others := DeletionHooks(object, condition.Reason)
	return len(others) == 0 && slices.Contains(own, controlplanev1.PreTerminateHookCleanupAnnotation)
}

// hookOwners returns the condition with the owners of the hooks that a Machine waits for; nil for other conditions.
func hookOwners(object clustertree.Object, condition metav1.Condition) *metav1.Condition {
	if object.Kind != clustertree.MachineKind.Kind || hookPrefixes[condition.Reason] == "" {
		return nil
	}
	if own, others := DeletionHooks(object, condition.Reason); len(own)+len(others) > 0 {
		condition.Message = machines.DeletionHooksMessage(own, others)
	}
	return &condition
}
