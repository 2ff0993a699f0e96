// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// HeldMachine returns the Machine for whose local volumes a problem asks for consent; nil if there is none, or if it has the consent.
func HeldMachine(tree clustertree.Tree, p Problem) *clusterv1.Machine {
	if machine := machineNamed(tree, askedFor(tree, p)); machine != nil && volumes.Held(machine) {
		return machine
	}
	return nil
}

// askedFor also covers a failed Machine, whose owner has the reason for which it is not replaced.
func askedFor(tree clustertree.Tree, p Problem) string {
	if p.Outcome.State == outcomes.Blocked && (p.Outcome.Reason == volumes.AtRiskReason || volumes.AwaitsConsent.Holds(p.Facts)) {
		return p.Outcome.Awaited.Name
	}
	answer := withStatus(p.Object, clusterv1.OwnerRemediatedCondition, metav1.ConditionFalse)
	if answer == nil || p.Condition.Type != answer.Type && p.Condition.Type != clusterv1.HealthCheckSucceededCondition {
		return ""
	}
	if answer.Reason == volumes.AtRiskReason || tree.ControlPlane != nil && volumes.AskedFor(tree.ControlPlane.Conditions()) == p.GetName() {
		return p.GetName()
	}
	return ""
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
