// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// forKubeadmSkew leads to the Cluster for a pinned group, because the topology would revert an edit of the workers.
func (a Advisor) forKubeadmSkew(cause diagnosis.Problem) []Suggestion {
	if machines.PinnedVersion(a.Tree.Cluster, cause.GetLabels()) != "" {
		cause.Object = clustertree.OfCluster(a.Tree.Cluster)
	}
	return a.forWrongField(cause)
}
