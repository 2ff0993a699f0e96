// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	toolscache "k8s.io/client-go/tools/cache"
)

// NodeEventHandler calls a function for each change of a Node other than a heartbeat. It also gets the
// previous state of a Node whose provider ID has changed, because that may belong to another Machine.
func NodeEventHandler(changed func(*corev1.Node)) toolscache.ResourceEventHandler {
	return toolscache.ResourceEventHandlerFuncs{
		AddFunc: func(object any) {
			if node, ok := object.(*corev1.Node); ok {
				changed(node)
			}
		},
		UpdateFunc: func(before, after any) {
			old, ok := before.(*corev1.Node)
			if !ok {
				return
			}
			node, ok := after.(*corev1.Node)
			if !ok || equalExceptHeartbeats(old, node) {
				return
			}
			if old.Spec.ProviderID != node.Spec.ProviderID || old.UID != node.UID {
				changed(old)
			}
			changed(node)
		},
		DeleteFunc: func(object any) {
			if missed, ok := object.(toolscache.DeletedFinalStateUnknown); ok {
				object = missed.Obj
			}
			if node, ok := object.(*corev1.Node); ok {
				changed(node)
			}
		},
	}
}

func equalExceptHeartbeats(a, b *corev1.Node) bool {
	return a.UID == b.UID &&
		a.DeletionTimestamp.Equal(b.DeletionTimestamp) &&
		maps.Equal(a.Labels, b.Labels) &&
		maps.Equal(a.Annotations, b.Annotations) &&
		equality.Semantic.DeepEqual(a.Spec, b.Spec) &&
		a.Status.NodeInfo == b.Status.NodeInfo &&
		slices.Equal(a.Status.Addresses, b.Status.Addresses) &&
		slices.Equal(a.Status.VolumesAttached, b.Status.VolumesAttached) &&
		slices.EqualFunc(a.Status.Conditions, b.Status.Conditions, func(x, y corev1.NodeCondition) bool {
			// After an interrupted watch, only the time shows that a condition has changed and changed back.
			return x.Type == y.Type && x.Status == y.Status && x.Reason == y.Reason && x.Message == y.Message &&
				x.LastTransitionTime.Equal(&y.LastTransitionTime)
		})
}
