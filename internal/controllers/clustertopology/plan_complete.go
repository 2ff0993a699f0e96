// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// complete gives a new KubeadmControlPlane its finalizer, which saves its controller a write. Later applies repeat it, because they would
// remove it otherwise, but never bring it back.
func complete(existing plan.Object, wanted *unstructured.Unstructured) {
	const finalizer = controlplanev1.KubeadmControlPlaneFinalizer
	isKubeadm := wanted.GroupVersionKind() == controlplanev1.GroupVersion.WithKind("KubeadmControlPlane")
	if isKubeadm && (existing == nil || slices.Contains(existing.GetFinalizers(), finalizer)) {
		wanted.SetFinalizers([]string{finalizer})
	}
}
