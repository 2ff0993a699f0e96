// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// status returns the DockerCluster's status.
func status(s state, outcome plan.Outcome) infrav1.DockerClusterStatus {
	next := infrav1.DockerClusterStatus{FailureDomains: s.DockerCluster.Spec.FailureDomains, Initialization: s.DockerCluster.Status.Initialization}
	exists := s.ownsBalancer && s.balancer.Running() || isReserved(s) && s.endpoint == s.balancer.Address
	if exists && s.DockerCluster.Spec.ControlPlaneEndpoint != (infrav1.APIEndpoint{}) && !isEndpointIncomplete(s) {
		next.Initialization.Provisioned = ptr.To(true)
	}
	available := loadBalancerAvailableCondition(s, outcome)
	deleting := lifecycle.DeletingCondition(s.DockerCluster, clusterv1.DeletingReason, outcome.Message, s.LastFailure)
	ready := conditions.Summary(clusterv1.ReadyCondition,
		conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason},
		conditions.Part{Type: infrav1.LoadBalancerAvailableCondition, Condition: &available},
		conditions.Part{Type: clusterv1.DeletingCondition, Condition: &deleting, Negative: true},
	)
	next.Conditions = conditions.Update(s.DockerCluster.Status.Conditions, s.DockerCluster.Generation, s.Now,
		ready, available, deleting, lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, s.DockerCluster)))
	return next
}

func loadBalancerAvailableCondition(s state, outcome plan.Outcome) metav1.Condition {
	const conditionType = infrav1.LoadBalancerAvailableCondition
	switch {
	case s.LastFailure != nil && s.DockerCluster.DeletionTimestamp == nil:
		return conditions.False(conditionType, s.LastFailure.Reason, s.LastFailure.Message)
	case outcome.Kind == plan.Blocked, nodeimages.IsMissing(outcome.Reason):
		return conditions.False(conditionType, outcome.Reason, outcome.Message)
	case s.ownsBalancer && s.balancer.Running():
		return conditions.True(conditionType, clusterv1.AvailableReason, "")
	default:
		return conditions.False(conditionType, clusterv1.NotAvailableReason, outcome.Message)
	}
}
