// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"cmp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Status is the part of a Cluster's status that this controller reports: the condition RestoringEtcd or EtcdQuorumLost, or none.
type Status struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// failuresUntilBlocked take about half a minute.
const failuresUntilBlocked = 8

func status(s state, outcome plan.Outcome) Status {
	message, lost := outcome.Message, conditions.Find(s.Cluster.Status.Conditions, clusterv1.EtcdQuorumLostCondition)
	if s.LastFailure != nil && outcome.Kind == plan.Acting {
		message = strings.TrimPrefix(message+": "+s.LastFailure.Message, ": ")
	}
	var condition metav1.Condition
	switch {
	case restore.InProgress(s.Cluster):
		condition = conditions.True(clusterv1.RestoringEtcdCondition, clusterv1.RestoringEtcdReason, cmp.Or(message, "etcd is being restored"))
		keepsFailing := outcome.Kind == plan.Acting && s.LastFailure != nil && s.LastFailure.Count >= failuresUntilBlocked
		if outcome.Kind == plan.Blocked || keepsFailing {
			condition.Reason = clusterv1.RestoreBlockedReason
		}
	case outcome.Reason == clusterv1.QuorumLostReason:
		condition = conditions.True(clusterv1.EtcdQuorumLostCondition, outcome.Reason, message)
	case outcome.Kind == plan.Acting && lost != nil: // the answer to a request does not check the quorum
		condition = *lost
	default:
		return Status{}
	}
	list := []metav1.Condition{condition}
	if name := outcome.Awaited.Name; name != "" && s.running != nil && name == joinedLater(s) {
		list = append(list, restore.OutdatedRecord.Condition(facts.Subject{}, ""))
	}
	return Status{Conditions: conditions.Update(s.Cluster.Status.Conditions, s.Cluster.Generation, s.Now, list...)}
}
