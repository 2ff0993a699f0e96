// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
)

// Origins names the Cluster of each snapshot; nil if all are of one Cluster, and no other has the name now. present is empty if it is unknown.
func Origins(list []snapshots.Info, present types.UID) []string {
	if !slices.ContainsFunc(list, func(info snapshots.Info) bool {
		return info.ClusterUID != list[0].ClusterUID || present != "" && info.ClusterUID != present
	}) {
		return nil
	}
	var origins []string
	for _, info := range list {
		switch present {
		case "":
			origins = append(origins, fmt.Sprintf("%.8s", info.ClusterUID))
		case info.ClusterUID:
			origins = append(origins, "this")
		default:
			origins = append(origins, fmt.Sprintf("other (%.8s)", info.ClusterUID))
		}
	}
	return origins
}
