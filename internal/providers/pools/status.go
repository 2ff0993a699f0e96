// SPDX-License-Identifier: Apache-2.0

package pools

import (
	"cmp"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// maxInstances limits status.instances. A complete list of the largest pool would exceed the size limit of etcd.
const maxInstances = 100

func status(s state, outcome plan.Outcome) infrav1.MachinePoolStatus {
	next := infrav1.MachinePoolStatus{ObservedGeneration: s.Pool.Generation, InfrastructureMachineKind: s.hostKind.Kind, Replicas: int32(len(providerIDs(s)))}
	wasProvisioned := ptr.Deref(s.Pool.Status.Initialization.Provisioned, false)
	needsNoHosts := s.inUse() && s.replicas == 0
	if wasProvisioned || len(s.Pool.Spec.ProviderIDList) > 0 || needsNoHosts {
		next.Initialization.Provisioned, next.Ready = new(true), true
	}
	for _, h := range s.all[:min(len(s.all), maxInstances)] {
		next.Instances = append(next.Instances, infrav1.MachinePoolInstanceStatus{
			InstanceName: h.Name, ProviderID: h.Spec.ProviderID, Version: h.Annotations[clusterv1.PoolMachineVersionAnnotation], Addresses: h.Status.Addresses, Ready: isReady(h),
			Bootstrapped: isReady(h) || conditions.HasStatus(h.Status.Conditions, infrav1.BootstrapCompletedCondition, metav1.ConditionTrue),
		})
	}
	next.Conditions = conditions.Update(s.Pool.Status.Conditions, s.Pool.Generation, s.Now, readyCondition(s, outcome),
		lifecycle.DeletingCondition(s.Pool, lifecycle.DeletingReason(outcome), outcome.Message, s.LastFailure), lifecycle.PausedCondition(s.paused()))
	return next
}

func isReady(h *host) bool {
	return conditions.HasStatus(h.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue)
}

// readyCondition is True with enough ready hosts. The MachinePool's availability depends on it, so a blocked rollout only adds
// its message.
func readyCondition(s state, outcome plan.Outcome) metav1.Condition {
	reason, message := outcome.Reason, outcome.Message
	if s.LastFailure != nil {
		reason, message = s.LastFailure.Reason, s.LastFailure.Action+": "+s.LastFailure.Message
	}
	ready := len(where(s.current, isReady)) + len(where(s.outdated, isReady))
	switch {
	case s.Pool.DeletionTimestamp != nil:
		return conditions.False(clusterv1.ReadyCondition, clusterv1.DeletingReason, message)
	case s.inUse() && ready >= s.replicas:
		return conditions.True(clusterv1.ReadyCondition, windows.ReasonOr(reason, clusterv1.ReadyReason), message)
	case message == "":
		reason = clusterv1.NotReadyReason
	}
	return conditions.False(clusterv1.ReadyCondition, reason, cmp.Or(message, fmt.Sprintf("%d of %d machines are ready", ready, s.replicas)))
}
