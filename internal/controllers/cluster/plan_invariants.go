// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"fmt"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// invariants returns violations of the rules for all plans of a Cluster.
func invariants(s Snapshot, decided plan.Plan[clusterv1.ClusterStatus]) []string {
	var broken []string
	for _, action := range decided.Actions {
		if _, ok := action.(plan.Delete); !ok {
			continue
		}
		if s.Cluster.DeletionTimestamp == nil {
			broken = append(broken, fmt.Sprintf("%s: nothing may be deleted while the Cluster is not being deleted", action))
		}
		if target := action.Target(); s.Infrastructure.Object != nil && target.UID == s.Infrastructure.Object.GetUID() && len(s.Machines) > 0 {
			broken = append(broken, fmt.Sprintf("%s: there are still Machines", action))
		}
	}
	return broken
}
