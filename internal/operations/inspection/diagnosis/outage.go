// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// BrokenControlPlane returns the Machine whose failed update in place explains that the API does not answer; nil if there is none.
func BrokenControlPlane(tree clustertree.Tree) *clusterv1.Machine {
	if tree.Cluster == nil || tree.ControlPlane == nil || tree.Cluster.DeletionTimestamp != nil {
		return nil
	}
	cluster := clustertree.OfCluster(tree.Cluster)
	if withStatus(cluster, clusterv1.RemoteConnectionProbeCondition, metav1.ConditionFalse) == nil ||
		cmp.Or(paused(cluster), paused(clustertree.Of(tree.ControlPlane)), withStatus(cluster, clusterv1.EtcdQuorumLostCondition, metav1.ConditionTrue)) != nil {
		return nil
	}
	if slices.ContainsFunc(cluster.Conditions, TopologyFailed) { // no correction gets through
		return nil
	}
	restoring := withStatus(cluster, clusterv1.RestoringEtcdCondition, metav1.ConditionTrue)
	joined := slices.DeleteFunc(tree.ControlPlaneMachines(), func(machine clusterv1.Machine) bool { return !machine.Status.NodeRef.IsDefined() })
	for _, machine := range joined {
		switch {
		case precedence.UpdateOf(tree.Cluster, &machine) != precedence.Correction:
		case restoring == nil && len(joined) <= 2: // more members keep their quorum without it
			return &machine
		case restoring != nil && (inplace.RecordOf(&machine).RevertedBy == 0 || restoring.Reason == clusterv1.RestoreBlockedReason):
			return &machine
		}
	}
	return nil
}

// outageChain skips all objects that only wait for the API. It returns nil without a BrokenControlPlane.
func outageChain(tree clustertree.Tree, start Problem) []Problem {
	machine := BrokenControlPlane(tree)
	if machine == nil {
		return nil
	}
	record, controlPlane := inplace.RecordOf(machine), clustertree.Of(tree.ControlPlane)
	cause := Problem{Object: clustertree.OfMachine(*machine)}
	condition := cmp.Or(deleting(cause.Object), updateOf(cause.Object))
	if condition == nil {
		return nil
	}
	cause.Condition = *condition
	cause.NeedsAction = machines.Deleting(machine) || StoppedMachine(tree, cause) != nil
	rollout := withStatus(controlPlane, clusterv1.RollingOutCondition, metav1.ConditionTrue)
	if block := HeldBy(tree, controlPlane, outcomes.Blocked); record.Ended() && !machines.Deleting(machine) && rollout != nil &&
		block.State != "" && block.Reason != clusterv1.InPlaceUpdateFailedReason {
		cause.Object, cause.Condition, cause.Outcome = controlPlane, *rollout, block // it has another spec, and refuses it
	}
	if start.String() == cause.String() {
		return []Problem{cause}
	}
	return []Problem{start, cause}
}
