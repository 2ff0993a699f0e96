// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"maps"
	"reflect"
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestOnlyNewControlPlanesAskForDefaults(t *testing.T) {
	for _, existing := range []map[string]string{nil, {hardening.Annotation: "false"}, {hardening.Annotation: "true"}} {
		object := plan.Intent(clustertree.KubeadmControlPlaneKind, controlPlaneManifest(Spec{Name: "demo"}))
		live, asked := object.DeepCopy(), hardening.Requested(object)
		live.SetAnnotations(existing)
		if KeepDefaults(object, live); !asked || !maps.Equal(object.GetAnnotations(), existing) {
			t.Errorf("a new one asks: %t; %v becomes %v", asked, existing, object.GetAnnotations())
		}
	}
}

func TestOnlyExistingClustersInMemoryKeepECDSA(t *testing.T) {
	for _, inMemory := range []bool{true, false} {
		manifest := controlPlaneManifest(Spec{Name: "demo", InMemory: inMemory})
		object := plan.Intent(clustertree.KubeadmControlPlaneKind, manifest)
		manifest.Spec.KubeadmConfigSpec.ClusterConfiguration = bootstrapv1.ClusterConfiguration{EncryptionAlgorithm: bootstrapv1.EncryptionAlgorithmECDSAP256}
		live := plan.Intent(clustertree.KubeadmControlPlaneKind, manifest)
		asNew := reflect.DeepEqual(object, live)
		if KeepDefaults(object, live); asNew || reflect.DeepEqual(object, live) != inMemory {
			t.Errorf("in memory: %t; a new one has ECDSA: %t; an existing one gets %v", inMemory, asNew, object)
		}
	}
}
