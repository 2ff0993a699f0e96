// SPDX-License-Identifier: Apache-2.0

package creation

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// controlPlaneMeta asks for the safe defaults, except in memory, where no API server would read them.
func (p Spec) controlPlaneMeta() metav1.ObjectMeta {
	meta := p.objectMeta(p.Name + "-control-plane")
	if !p.InMemory {
		meta.Annotations = map[string]string{hardening.Annotation: "true"}
	}
	return meta
}

// KeepDefaults copies that request, and the choice of keys in memory, from an existing control plane, which an earlier version may have created.
func KeepDefaults(object, live *unstructured.Unstructured) {
	if object.GroupVersionKind() != clustertree.KubeadmControlPlaneKind {
		return
	}
	path := []string{"spec", "kubeadmConfigSpec", "clusterConfiguration"}
	if has, _, _ := unstructured.NestedMap(live.Object, path...); !hardening.Requested(object) && len(has) == 1 && has["encryptionAlgorithm"] != nil {
		_ = unstructured.SetNestedMap(object.Object, has, path...) // its parents are maps
	}
	object.SetAnnotations(nil) // the manifest has no others
	if value, found := live.GetAnnotations()[hardening.Annotation]; found {
		object.SetAnnotations(map[string]string{hardening.Annotation: value})
	}
}
