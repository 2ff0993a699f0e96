// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// HeldMachine returns the Machine for whose local volumes a condition asks for consent; nil if there is none, or if it has the consent.
func HeldMachine(tree clustertree.Tree, condition metav1.Condition) *clusterv1.Machine {
	name := volumes.AskedFor(condition.Message)
	if name == "" {
		return nil
	}
	for i := range tree.Machines {
		if machine := &tree.Machines[i]; machine.Name == name && volumes.Held(machine) {
			return machine
		}
	}
	return nil
}

// asksForConsent leaves out conditions that repeat the messages of other objects. A MachinePool has only that of its provider.
func asksForConsent(object clustertree.Object, condition metav1.Condition) bool {
	if object.Kind == clusterv1.ClusterKind || volumes.AskedFor(condition.Message) == "" || AsksAboutUpdate(condition) {
		return false
	}
	return slices.Contains([]string{
		clusterv1.RollingOutCondition, clusterv1.ScalingDownCondition, clusterv1.DeletingCondition, clusterv1.OwnerRemediatedCondition,
		clusterv1.InfrastructureReadyCondition,
	}, condition.Type)
}

// awaitsConsent is false if the user has reacted, and the controllers have not yet.
func awaitsConsent(tree clustertree.Tree, object clustertree.Object, condition metav1.Condition) bool {
	if owner := tree.ControllerOf(object); owner != nil && object.Kind == clusterv1.MachineSetKind {
		object = *owner
	}
	strategy, _ := inplace.StrategyOf(object)
	followed := strategy != inplace.Replace && strings.Contains(condition.Message, string(volumes.UpdateInPlace))
	return HeldMachine(tree, condition) != nil && !followed && notObserved(object) == nil && !awaitsTopology(tree, object)
}

// usualOutage is the time for which a move, a restore or a backup may keep Pods stopped before that is a failure.
const usualOutage = 2 * time.Minute

// unavailableVolumes is not among the Problems, because restores of etcd and rollouts must end in spite of it. It is nil while all is well.
func (a analysis) unavailableVolumes() *Problem {
	if !volumes.Applies(a.Cluster) {
		return nil
	}
	cluster := clustertree.OfCluster(a.Cluster)
	c := withStatus(cluster, storagev1.VolumesAvailableCondition, metav1.ConditionFalse)
	if c == nil {
		return nil
	}
	return &Problem{Object: cluster, Condition: *c, NeedsAction: c.Reason != storagev1.PodsStoppedReason}
}

// ordinaryOutageUntil is zero for all other conditions than that of stopped Pods.
func ordinaryOutageUntil(c metav1.Condition) time.Time {
	if c.Type != storagev1.VolumesAvailableCondition || c.Reason != storagev1.PodsStoppedReason {
		return time.Time{}
	}
	return c.LastTransitionTime.Add(usualOutage)
}

// withVolumes makes the volumes the root cause of a Cluster if nothing else is wrong, or if only they need action.
func (a analysis) withVolumes(start clustertree.Object, chain Chain) Chain {
	problem := a.unavailableVolumes()
	if problem == nil || start.Kind != clusterv1.ClusterKind {
		return chain
	}
	return a.insteadOf(start, chain, *problem, problem.NeedsAction && a.lostConnection() == nil)
}
