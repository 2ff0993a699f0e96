// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/safety/starts"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// usualTurn is enough for the last of a thousand new clusters on two cores.
const usualTurn = time.Hour

// AwaitedTurn returns the wait of a new cluster for its turn, as one problem of the Cluster, or none. The condition outlasts the wait by
// some seconds, so a Machine overrules it.
func AwaitedTurn(tree clustertree.Tree) []Problem {
	if tree.Cluster == nil || tree.Cluster.DeletionTimestamp != nil || len(tree.Machines) > 0 {
		return nil
	}
	for _, part := range slices.Concat(objects(tree.ControlPlane), each(tree.MachineSets, clustertree.OfMachineSet)) {
		if found := withStatus(part, clusterv1.ScalingUpCondition, metav1.ConditionTrue); found != nil && found.Reason == starts.WaitingReason {
			waiting := conditions.True(found.Type, found.Reason, starts.Message)
			waiting.LastTransitionTime = found.LastTransitionTime
			return []Problem{{Object: clustertree.OfCluster(tree.Cluster), Condition: waiting}}
		}
	}
	return nil
}

// withTurn replaces a chain that ends in an effect of the wait, such as a missing Machine. A problem that needs action stays the root cause.
func (a analysis) withTurn(chain Chain) Chain {
	turn, root := AwaitedTurn(a.Tree), chain.root()
	if len(turn) == 0 || len(chain.Problems) == 0 || root.GetDeletionTimestamp() != nil {
		return chain
	}
	// In a burst, the Cluster can be late to report parts that were applied after it.
	outdated := root.Kind == clusterv1.ClusterKind && isMissingReference(root.Condition) && a.Infrastructure != nil && a.ControlPlane != nil
	if root.NeedsAction && !outdated {
		return chain
	}
	if start := chain.Problems[0]; start.Kind != clusterv1.ClusterKind {
		return Chain{Problems: append([]Problem{start}, turn...)}
	}
	return Chain{Problems: turn}
}
