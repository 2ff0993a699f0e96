// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

// copyProtection makes the deletion protection of the infrastructure cluster and the control plane follow the Cluster's. It
// also applies to a paused Cluster, except during a move, whose objects must not change.
func copyProtection(s state) []plan.Action {
	if _, moving := s.Cluster.Annotations[clusterv1.MoveAnnotation]; moving {
		if paused, _ := lifecycle.Paused(s.Cluster, s.Cluster); paused {
			return nil
		}
	}
	parts := []*contract.Object{s.infrastructure, s.controlPlane}
	if s.Cluster.Spec.InfrastructureRef == s.Cluster.Spec.ControlPlaneRef {
		parts = parts[:1]
	}
	const key = clusterv1.DeletionProtectionAnnotation
	wanted := protection.Protected(s.Cluster)
	var actions []plan.Action
	for _, part := range parts {
		if part == nil || part.GetDeletionTimestamp() != nil {
			continue
		}
		annotations := part.GetAnnotations()
		_, moved := annotations[clusterv1.DeleteForMoveAnnotation]
		switch {
		case moved:
		case wanted && !protection.Protected(part):
			intent := plan.IntentFor(part.GroupVersionKind(), part)
			intent.SetAnnotations(map[string]string{key: protection.Inherited})
			actions = append(actions, plan.Apply{Object: intent, Aspect: "protection", Reason: "its Cluster is protected from deletion"})
		case !wanted && annotations[key] == protection.Inherited:
			actions = append(actions, plan.RemoveAnnotation(part.GroupVersionKind(), part, key, "its Cluster is not protected from deletion"))
		}
	}
	return actions
}
