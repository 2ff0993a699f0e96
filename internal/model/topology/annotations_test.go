// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"encoding/json"
	"maps"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

func TestPatchesSeeNoChangeOfOurAnnotations(t *testing.T) {
	for _, key := range keys.Annotations {
		if !key.IsOn(clusterv1.ClusterKind) {
			continue
		}
		// An earlier version has created this control plane.
		controlPlane := &contract.Object{Unstructured: &unstructured.Unstructured{Object: map[string]any{}}}
		input := Input{Cluster: &clusterv1.Cluster{}, Existing: Existing{ControlPlane: controlPlane}}
		input.Cluster.Annotations = map[string]string{"team": "a", key.Name: "1"}
		before := visibleAnnotations(input)
		if before["team"] != "a" || (before[key.Name] == "1") != key.WasInPatches {
			t.Errorf("after the update, patches see %v", before)
		}
		text, _ := json.Marshal(frozenAnnotations(input))
		Annotate(input.Existing.ControlPlane.Unstructured, FrozenAnnotation, string(text))
		if input.Cluster.Annotations[key.Name] = "2"; !maps.Equal(visibleAnnotations(input), before) {
			t.Errorf("patches see the change of %s", key.Name)
		}
	}
}
