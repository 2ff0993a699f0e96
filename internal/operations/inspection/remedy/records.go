// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// forLostRestore returns nil unless the cause is a restore whose record is unreadable or removed.
func (a Advisor) forLostRestore(cause diagnosis.Problem) []Suggestion {
	cluster := a.Tree.Cluster
	if _, err := restore.RecordOf(cluster); err == nil || cause.Condition.Type != clusterv1.RestoringEtcdCondition {
		return nil
	}
	return []Suggestion{
		advice("if a restore was running, start over from the data on the machines, or repeat your slipway snapshot restore; recent writes may be lost:"),
		run("slipway recover cluster %s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace)),
	}
}
