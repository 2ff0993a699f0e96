// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// nodeConditionsGracePeriod is how long conditions of a Node remain valid after the workload cluster's last
// answer.
const nodeConditionsGracePeriod = 5 * time.Minute

// lastContact returns when the workload cluster last answered. If it has not answered this process yet, the
// period starts with the first attempt, because a restart of the controllers does not affect Nodes.
func lastContact(s state) time.Time {
	if at := latest(s.Connection.LastSuccess, s.Connection.Since); !at.IsZero() {
		return at
	}
	return s.Now
}

// nodeConditionsExpireAt returns when the last known conditions expire if the cluster is unreachable. During a
// handover, another process may still reach the cluster; its updates count as answers, so that the two
// processes do not overwrite each other.
func nodeConditionsExpireAt(s state) time.Time {
	lastUpdate := lastContact(s)
	if condition := conditions.Find(s.Machine.Status.Conditions, clusterv1.NodeHealthyCondition); condition != nil && condition.Reason != clusterv1.ConnectionDownReason {
		lastUpdate = latest(lastUpdate, condition.LastTransitionTime.Time)
	}
	return lastUpdate.Add(nodeConditionsGracePeriod)
}

// keepsLastNodeConditions reports whether the last known conditions are still valid although the cluster is
// unreachable.
func keepsLastNodeConditions(s state) bool {
	return s.Cluster != nil && s.providerID != "" && !s.Node.OK() && !s.Connection.Connected &&
		s.Machine.Status.NodeRef.IsDefined() &&
		conditions.Find(s.Machine.Status.Conditions, clusterv1.NodeHealthyCondition) != nil &&
		conditions.Find(s.Machine.Status.Conditions, clusterv1.NodeReadyCondition) != nil &&
		s.Now.Before(nodeConditionsExpireAt(s))
}

// connectionDownAt returns when the last known conditions expire; zero if they are not in use.
func connectionDownAt(s state) time.Time {
	if !keepsLastNodeConditions(s) {
		return time.Time{}
	}
	return nodeConditionsExpireAt(s)
}

// nodeConditions returns NodeReady and NodeHealthy.
func nodeConditions(s state) (ready, healthy metav1.Condition) {
	if node := s.Node.Value; s.Node.OK() && node != nil {
		return nodeReadyCondition(node), withStart(s, nodeHealthyCondition(node))
	}
	if keepsLastNodeConditions(s) {
		return *conditions.Find(s.Machine.Status.Conditions, clusterv1.NodeReadyCondition), *conditions.Find(s.Machine.Status.Conditions, clusterv1.NodeHealthyCondition)
	}
	status, reason, message := nodeMissingReason(s)
	ready = withStart(s, metav1.Condition{Type: clusterv1.NodeReadyCondition, Status: status, Reason: reason, Message: message})
	healthy = ready
	healthy.Type = clusterv1.NodeHealthyCondition
	return ready, healthy
}

// nodeMissingReason explains why there is no Node to report on.
func nodeMissingReason(s state) (status metav1.ConditionStatus, reason, message string) {
	unknown := metav1.ConditionUnknown
	ref := s.Machine.Status.NodeRef
	switch {
	case s.Cluster == nil:
		return unknown, clusterv1.InspectionFailedReason, fmt.Sprintf("Cluster %s does not exist", s.Machine.Spec.ClusterName)
	case s.providerID == "":
		return unknown, clusterv1.InspectionFailedReason, fmt.Sprintf("waiting for %s to report spec.providerID", objectName(s, s.Machine.Spec.InfrastructureRef))
	case !s.Node.OK() && !s.Connection.Connected && !ptr.Deref(s.Cluster.Status.Initialization.ControlPlaneInitialized, false):
		return unknown, clusterv1.InspectionFailedReason, fmt.Sprintf("waiting for the control plane of Cluster %s to be initialized", s.Cluster.Name)
	case !s.Node.OK() && !s.Connection.Connected:
		last := "none since Slipway started"
		if !s.Connection.LastSuccess.IsZero() {
			last = "last answer at " + s.Connection.LastSuccess.UTC().Format(time.RFC3339)
		}
		return unknown, clusterv1.ConnectionDownReason, fmt.Sprintf("no connection to Cluster %s (%s): %s", s.Cluster.Name, last, s.Connection.Err)
	case !s.Node.OK():
		return unknown, clusterv1.InspectionFailedReason, s.Node.Err
	case ref.IsDefined():
		return metav1.ConditionFalse, clusterv1.NodeDeletedReason, fmt.Sprintf("Node %s has been deleted", ref.Name)
	default:
		return unknown, clusterv1.NodeDoesNotExistReason, fmt.Sprintf("waiting for a Node with spec.providerID %s", s.providerID)
	}
}

func nodeReadyCondition(node *corev1.Node) metav1.Condition {
	reported := nodeCondition(node, corev1.NodeReady)
	switch reported.Status {
	case corev1.ConditionTrue:
		return conditions.True(clusterv1.NodeReadyCondition, clusterv1.NodeReadyReason, "")
	case corev1.ConditionFalse:
		return conditions.False(clusterv1.NodeReadyCondition, clusterv1.NodeNotReadyReason, nodeConditionText(reported))
	default:
		return conditions.Unknown(clusterv1.NodeReadyCondition, clusterv1.NodeReadyUnknownReason, nodeConditionText(reported))
	}
}

// nodeHealthyCondition summarizes the Node's conditions that affect Pods.
func nodeHealthyCondition(node *corev1.Node) metav1.Condition {
	var issues, unknowns []string
	for _, watched := range []struct {
		kind corev1.NodeConditionType
		good corev1.ConditionStatus
	}{
		{corev1.NodeReady, corev1.ConditionTrue},
		{corev1.NodeMemoryPressure, corev1.ConditionFalse},
		{corev1.NodeDiskPressure, corev1.ConditionFalse},
		{corev1.NodePIDPressure, corev1.ConditionFalse},
	} {
		reported := nodeCondition(node, watched.kind)
		switch reported.Status {
		case watched.good:
		case corev1.ConditionTrue, corev1.ConditionFalse:
			issues = append(issues, nodeConditionText(reported))
		default:
			unknowns = append(unknowns, nodeConditionText(reported))
		}
	}
	message := strings.Join(append(issues, unknowns...), "\n")
	switch {
	case len(issues) > 0:
		return conditions.False(clusterv1.NodeHealthyCondition, clusterv1.NodeNotHealthyReason, message)
	case len(unknowns) > 0:
		return conditions.Unknown(clusterv1.NodeHealthyCondition, clusterv1.NodeHealthyUnknownReason, message)
	default:
		return conditions.True(clusterv1.NodeHealthyCondition, clusterv1.NodeHealthyReason, "")
	}
}

func nodeCondition(node *corev1.Node, kind corev1.NodeConditionType) corev1.NodeCondition {
	for _, condition := range node.Status.Conditions {
		if condition.Type == kind {
			return condition
		}
	}
	return corev1.NodeCondition{Type: kind, Status: corev1.ConditionUnknown, Message: "not reported yet"}
}

func nodeConditionText(condition corev1.NodeCondition) string {
	text := fmt.Sprintf("Node.%s is %s", condition.Type, condition.Status)
	switch {
	case condition.Message != "":
		return text + ": " + condition.Message
	case condition.Reason != "":
		return text + ": " + condition.Reason
	default:
		return text
	}
}
