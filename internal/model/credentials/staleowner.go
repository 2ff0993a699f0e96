// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// StaleOwner returns the owner that shows that a Secret belongs to an earlier cluster of the same name: a
// Cluster or KubeadmControlPlane whose UID is not among current, the UIDs of today's Cluster and control plane.
// The garbage collector deletes such a Secret, so nothing may be built on it. StaleOwner returns nil if a
// current object owns the Secret too, and if the user supplied the Secret, which has no owner of these kinds.
func StaleOwner(secret metav1.Object, current ...types.UID) *metav1.OwnerReference {
	var earlier *metav1.OwnerReference
	for _, owner := range secret.GetOwnerReferences() {
		group, err := schema.ParseGroupVersion(owner.APIVersion)
		if err != nil {
			continue
		}
		switch (schema.GroupKind{Group: group.Group, Kind: owner.Kind}) {
		case schema.GroupKind{Group: clusterv1.GroupVersion.Group, Kind: "Cluster"},
			schema.GroupKind{Group: controlplanev1.GroupVersion.Group, Kind: "KubeadmControlPlane"}:
		default:
			continue
		}
		if slices.Contains(current, owner.UID) {
			return nil
		}
		if earlier == nil {
			earlier = &owner
		}
	}
	return earlier
}
