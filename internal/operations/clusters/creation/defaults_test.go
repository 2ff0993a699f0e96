// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"maps"
	"testing"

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
