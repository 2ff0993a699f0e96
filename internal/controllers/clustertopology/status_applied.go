// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/reconciling"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// withoutEarlySuccess keeps the last condition until the objects show a change. The engine writes a status before the actions, so
// readers would find a reconciled topology whose unchanged groups look complete.
func withoutEarlySuccess(s Snapshot, planned plan.Plan[Status]) plan.Plan[Status] {
	last := conditions.Find(s.Cluster.Status.Conditions, clusterv1.TopologyReconciledCondition)
	next := conditions.Find(planned.Status.Conditions, clusterv1.TopologyReconciledCondition)
	if last == nil || next == nil || !reconciling.TopologyIsApplied(*next) {
		return planned
	}
	var reaction time.Time
	if reconciling.TopologyIsApplied(*last) && last.ObservedGeneration != next.ObservedGeneration {
		reaction = awaitedPoolReaction(s)
	}
	if len(planned.Actions) > 0 || !reaction.IsZero() {
		planned.Status.Conditions, planned.Recheck = []metav1.Condition{*last}, plan.Earliest(planned.Recheck, reaction)
	}
	return planned
}

// awaitedPoolReaction returns the time until which a changed pool may look complete although it is not; zero if there is no such pool.
func awaitedPoolReaction(s Snapshot) time.Time {
	for _, workers := range s.Workers {
		if workers.Pool == nil || workers.Infrastructure == nil || !workers.IsComplete() {
			continue
		}
		changed, err := time.Parse(time.RFC3339, workers.Infrastructure.GetAnnotations()[changedAnnotation])
		if err == nil && s.Now.Sub(changed).Abs() < poolReactionTime {
			return changed.Add(poolReactionTime)
		}
	}
	return time.Time{}
}
