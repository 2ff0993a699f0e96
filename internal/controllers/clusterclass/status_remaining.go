// SPDX-License-Identifier: Apache-2.0

package clusterclass

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/reconciling"
)

// remaining lasts only until the Clusters report a change themselves. Flux applies nothing else while a class is in progress: neither
// its templates nor the correction of a Cluster.
func remaining(s Snapshot, shown clusterv1.ClusterClassStatus) string {
	class := &clusterv1.ClusterClass{ObjectMeta: s.Class.ObjectMeta, Status: shown}
	for i := range s.Clusters {
		if cluster := &s.Clusters[i]; cluster.LooksComplete && reconciling.AwaitsClass(cluster, class) {
			return "not all Clusters report its change yet"
		}
	}
	return ""
}
