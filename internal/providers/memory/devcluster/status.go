// SPDX-License-Identifier: Apache-2.0

package devcluster

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func status(s Snapshot, outcome plan.Outcome) infrav1.DevClusterStatus {
	previous := s.DevCluster.Status
	if outcome.Kind == plan.Acting && s.LastFailure == nil && s.DevCluster.DeletionTimestamp == nil {
		return previous // the result of the actions follows in a moment
	}
	if mustRelease(s) && s.LastFailure == nil {
		return previous // a move continues when it sees the condition Paused
	}
	result := infrav1.DevClusterStatus{Initialization: previous.Initialization}
	open := isOpen(s)
	if open && s.DevCluster.Spec.ControlPlaneEndpoint != (infrav1.APIEndpoint{}) {
		provisioned := true
		result.Initialization.Provisioned = &provisioned
	}
	available := conditions.True(infrav1.EndpointAvailableCondition, clusterv1.AvailableReason, "")
	switch {
	case s.LastFailure != nil && s.DevCluster.DeletionTimestamp == nil:
		available = conditions.False(infrav1.EndpointAvailableCondition, s.LastFailure.Reason, s.LastFailure.Message)
	case outcome.Kind == plan.Blocked:
		available = conditions.False(infrav1.EndpointAvailableCondition, outcome.Reason, outcome.Message)
	case !open:
		available = conditions.False(infrav1.EndpointAvailableCondition, clusterv1.NotAvailableReason, outcome.Message)
	}
	deleting := conditions.False(clusterv1.DeletingCondition, clusterv1.NotDeletingReason, "")
	if s.DevCluster.DeletionTimestamp != nil {
		deleting = conditions.True(clusterv1.DeletingCondition, clusterv1.DeletingReason, outcome.Message)
	}
	ready := conditions.Summary(clusterv1.ReadyCondition,
		conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason},
		conditions.Part{Type: infrav1.EndpointAvailableCondition, Condition: &available},
		conditions.Part{Type: clusterv1.DeletingCondition, Condition: &deleting, Negative: true})
	result.Conditions = conditions.Update(previous.Conditions, s.DevCluster.Generation, s.Now,
		[]metav1.Condition{ready, available, deleting, lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, s.DevCluster))}...)
	return result
}
