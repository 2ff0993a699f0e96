// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/safety/quorum"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// forEtcd returns nil unless a restore is the next step.
func (a Advisor) forEtcd(cause diagnosis.Problem) []Suggestion {
	if steps := a.forOutage(cause); steps != nil {
		return steps
	}
	var text string
	switch {
	case a.Tree.Cluster == nil:
		return nil
	case cause.Condition.Type == clusterv1.RestoringEtcdCondition && cause.NeedsAction:
		return a.forBlockedRestore()
	case cause.Condition.Type == clusterv1.RestoringEtcdCondition:
		text = "follow the restore:"
	case cause.Condition.Type == clusterv1.EtcdQuorumLostCondition:
		text = "if the machines can return, start them, and nothing is lost. Otherwise recover from a survivor or a snapshot; recent writes may be lost:"
	case cause.Condition.Reason == "ContainerDeleted" && a.lacksMajority():
		// The Cluster reports it only after a minute, and the usual advice is to delete the Machine.
		text = "delete no Machine: etcd has lost most of its members. Recover from a survivor or a snapshot; recent writes may be lost:"
	default:
		return nil
	}
	return []Suggestion{advice(text), run("slipway recover cluster %s%s", a.Tree.Cluster.Name, operations.NamespaceFlag(a.Tree.Cluster.Namespace))}
}

// lacksMajority uses the providers' reports, because the conditions of the components are unknown without an API.
func (a Advisor) lacksMajority() bool {
	joined := slices.DeleteFunc(a.Tree.ControlPlaneMachines(), func(m clusterv1.Machine) bool { return !m.Status.NodeRef.IsDefined() })
	return len(joined) > 0 && !quorum.Of(joined, func(m *clusterv1.Machine) bool {
		return !conditions.HasStatus(m.Status.Conditions, clusterv1.InfrastructureReadyCondition, metav1.ConditionFalse)
	}).Without("").HasQuorum()
}
