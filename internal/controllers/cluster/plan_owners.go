// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func planOwners(s OwnersSnapshot) plan.Plan[struct{}] {
	paused, _ := lifecycle.Paused(s.Cluster, s.Cluster)
	actions := append(owners.RepairSecrets(s.Secrets...), owners.ClaimTemplates(kind, s.Cluster, paused, s.Templates)...)
	return plan.New(owners.Decide(actions, s.LastFailure).RecheckAt(s.Recheck), struct{}{})
}

// ownersBeforeDeletion returns the last corrections before the garbage collector follows the owner references.
func ownersBeforeDeletion(s state) []plan.Action {
	actions := owners.RepairSecrets(s.LooseKeys...)
	for _, template := range s.SharedTemplates {
		actions = append(actions, owners.Remove(template.GroupVersionKind(), template, s.Cluster.UID, "others use it, so it must outlive the Cluster")...)
	}
	return actions
}
