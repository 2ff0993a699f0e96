// SPDX-License-Identifier: Apache-2.0

package maintenancepolicy

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// maxListed is the limit of status.patches in the CRD.
const maxListed = 100

func newStatus(s Snapshot, gate windows.Gate, invalid error, outcome plan.Outcome, pending []maintenancev1.PendingPatch) maintenancev1.MaintenancePolicyStatus {
	valid, open := conditions.True(maintenancev1.ValidCondition, "Valid", ""), conditions.True(maintenancev1.OpenCondition, "Open", gate.Message)
	if invalid != nil {
		valid = conditions.False(valid.Type, outcome.Reason, outcome.Message)
	}
	if gate.Closed {
		open = conditions.False(open.Type, "Closed", gate.Message)
	}
	wanted := []metav1.Condition{valid, open}
	switch {
	case !hasPatches(s.Policy):
	case outcome.Kind == plan.Converged:
		wanted = append(wanted, conditions.True(maintenancev1.PatchedCondition, outcome.Reason, ""))
	case outcome.Kind == plan.Acting && s.LastFailure != nil:
		wanted = append(wanted, conditions.False(maintenancev1.PatchedCondition, s.LastFailure.Reason, s.LastFailure.Action+": "+s.LastFailure.Message))
	case outcome.Reason == movingReason:
		wanted = append(wanted, conditions.False(maintenancev1.PatchedCondition, clusterv1.PausedReason, outcome.Message))
	default:
		wanted = append(wanted, conditions.False(maintenancev1.PatchedCondition, outcome.Reason, outcome.Message))
	}
	return maintenancev1.MaintenancePolicyStatus{
		Conditions:         conditions.Update(s.Policy.Status.Conditions, s.Policy.Generation, s.Now, wanted...),
		ObservedGeneration: s.Policy.Generation, Clusters: &s.Selected, Patches: pending[:min(len(pending), maxListed)],
		NextOpening: optionalTime(gate.Opens), OpenUntil: optionalTime(gate.Closes),
	}
}

func optionalTime(at time.Time) *metav1.Time {
	if at.IsZero() {
		return nil
	}
	return &metav1.Time{Time: at}
}
