// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

func TestCheckRotation(t *testing.T) {
	idle, rotating, list := &clusterv1.Cluster{}, &clusterv1.Cluster{}, make([]clusterv1.Machine, 2)
	rotating.Annotations = map[string]string{clusterv1.RotateAuthoritiesAnnotation: "1"}
	list[1].Annotations = map[string]string{volumes.RecordAnnotation: volumes.Encode("a", []volumes.Volume{{Name: "pvc-1", Claim: "shop/data"}})}
	if err := CheckRotation(idle, list); err == nil || !strings.Contains(err.Error(), "shop/data") {
		t.Errorf("got %v, want a refusal with the claim", err)
	}
	if err := CheckRotation(rotating, list); err != nil {
		t.Errorf("the command cannot wait for a requested rotation: %v", err)
	}
	list[1].Annotations[volumes.ConsentAnnotation] = "pvc-1"
	if err := CheckRotation(idle, list); err != nil {
		t.Errorf("with consent: %v", err)
	}
}
