// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// firstWithECDSA is the first version whose kubeadm takes an algorithm.
const firstWithECDSA = "v1.31.0"

// chooseKeys gives ECDSA keys to the control plane of a new Cluster with a current built-in class, and keeps them with any later class that
// states no algorithm. The class itself cannot state it: that would replace the machines of the Clusters that have it already.
func (b *builder) chooseKeys(controlPlane *unstructured.Unstructured) {
	path := []string{"spec", "kubeadmConfigSpec", "clusterConfiguration", "encryptionAlgorithm"}
	if _, stated, _ := unstructured.NestedFieldNoCopy(controlPlane.Object, path...); stated || !b.hasDefaultKeys() {
		return
	}
	_ = unstructured.SetNestedField(controlPlane.Object, string(bootstrapv1.EncryptionAlgorithmECDSAP256), path...) // the API server refuses other parents
	_ = unstructured.SetNestedField(controlPlane.Object, "true", "metadata", "annotations", credentials.DefaultKeysAnnotation)
}

func (b *builder) hasDefaultKeys() bool {
	if existing := b.Existing.ControlPlane; existing != nil {
		return existing.GetAnnotations()[credentials.DefaultKeysAnnotation] != ""
	}
	isNew := !ptr.Deref(b.Cluster.Status.Initialization.ControlPlaneInitialized, false)
	return isNew && builtin.IsCurrent(b.Cluster) && !versions.IsOlder(b.Versions.ControlPlane, firstWithECDSA)
}
