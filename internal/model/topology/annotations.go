// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// FrozenAnnotation on a control plane has the annotations of Slipway that its Cluster had while patches could still read them. Patches keep
// these values, so that hiding them replaces no machine.
const FrozenAnnotation = "slipway.dev/patch-annotations"

// visibleAnnotations returns the annotations of a Cluster for patches. Ours change with each revision, snapshot or move, or reach running
// machines, so a patch that copies all would replace machines for nothing.
func visibleAnnotations(input Input) map[string]string {
	visible := frozenAnnotations(input)
	for name, value := range input.Cluster.Annotations {
		isOurs := keys.Annotation(name).IsOn(clusterv1.ClusterKind) || slices.Contains(moveAnnotations, name)
		isBookkeeping := name == corev1.LastAppliedConfigAnnotation || name == runtimev1.PendingHooksAnnotation
		if !isOurs && !isBookkeeping {
			visible[name] = value
		}
	}
	return visible
}

func frozenAnnotations(input Input) map[string]string {
	frozen, existing := map[string]string{}, input.Existing.ControlPlane
	if existing == nil {
		return frozen
	}
	var source map[string]string
	if json.Unmarshal([]byte(existing.GetAnnotations()[FrozenAnnotation]), &source) != nil {
		source = input.Cluster.Annotations
	}
	for name, value := range source {
		if keys.Annotation(name).WasInPatches {
			frozen[name] = value
		}
	}
	return frozen
}
