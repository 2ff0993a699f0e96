// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// UpdateStopped reports whether the rollout in place of a control plane or MachineDeployment waits for a user.
func UpdateStopped(tree clustertree.Tree, owner clustertree.Object) bool {
	rollout := conditions.Find(owner.Conditions, clusterv1.RollingOutCondition)
	return rollout != nil && AsksAboutUpdate(*rollout) && isCurrentStop(tree, owner, *rollout)
}

// invalidStrategies warns before the next rollout, at which the controllers would report the mistake.
func invalidStrategies(tree clustertree.Tree, object clustertree.Object) (warnings []Problem) {
	for _, owner := range append(analysis{tree}.children(object), object) {
		if owner.Kind != clustertree.MachineDeploymentKind.Kind && owner.Kind != clustertree.KubeadmControlPlaneKind.Kind {
			continue
		}
		if _, err := inplace.StrategyOf(owner); err != nil {
			condition := conditions.False("UpdateStrategyValid", inplace.NotPossibleReason, "rollouts are blocked: "+err.Error())
			warnings = append(warnings, Problem{Object: owner, Condition: condition, NeedsAction: true})
		}
	}
	return warnings
}

// AsksAboutUpdate recognizes a stop by its advice: the reason of RollingOut is always the same, and events expire. The condition of a
// Machine does not count, because its owner may replace it, or have a corrected spec.
func AsksAboutUpdate(condition metav1.Condition) bool {
	return condition.Type == clusterv1.RollingOutCondition &&
		(strings.Contains(condition.Message, inplace.RetryAnnotation+"=") || strings.Contains(condition.Message, inplace.StrategyAnnotation+"="))
}

// isCurrentStop is false if the user has reacted, and the controllers have not yet.
func isCurrentStop(tree clustertree.Tree, owner clustertree.Object, condition metav1.Condition) bool {
	strategy, _ := inplace.StrategyOf(owner)
	machine := StoppedMachine(tree, condition)
	// Hosts get new certificates in place without a strategy.
	renews := machine != nil && isForCertificates(inplace.RecordOf(machine)) && effective.Of(owner).UpdateStrategy.Value == ""
	switch {
	case owner.Kind == clusterv1.ClusterKind: // it repeats its parts with a delay, and they may have another strategy
		return false
	case notObserved(owner) != nil || strategy == inplace.Replace && !renews:
		return false
	case awaitsTopology(tree, owner), tree.Cluster != nil && settings.AwaitedStrategy(tree.Settings, tree.Cluster, owner) != "":
		return false
	case !strings.Contains(condition.Message, inplace.RetryAnnotation+"="):
		return strategy == inplace.Only
	}
	deployment, ofWorkers := owner.Object.(*clusterv1.MachineDeployment)
	// A MachineDeployment repeats the report of its MachineSet, which takes a corrected template first.
	corrected := ofWorkers && !slices.ContainsFunc(tree.MachineSetsOf(deployment), func(set clusterv1.MachineSet) bool {
		return machines.EqualTemplates(set.Spec.Template, deployment.Spec.Template) && set.Status.ObservedGeneration >= set.Generation
	})
	if machine == nil {
		return false
	}
	record := inplace.RecordOf(machine)
	return (record.Active() || !corrected) && machine.Annotations[inplace.RetryAnnotation] != record.ID
}

func isForCertificates(record inplace.Record) bool {
	return record.Renew || record.Fields == route.NamesField
}

// awaitsTopology reports whether a correction in the topology may not have reached an object yet.
func awaitsTopology(tree clustertree.Tree, owner clustertree.Object) bool {
	if _, owned := owner.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; !owned || tree.Cluster == nil {
		return false
	}
	// The condition is written before the owners, and workers get their changes only after an upgrade of the control plane.
	var described clusterv1.ObjectMeta
	if owner.Kind == clustertree.KubeadmControlPlaneKind.Kind {
		described = tree.Cluster.Spec.Topology.ControlPlane.Metadata
	}
	for _, group := range tree.Cluster.Spec.Topology.Workers.MachineDeployments {
		if owner.Kind == clusterv1.MachineDeploymentKind && group.Name == owner.GetLabels()[clusterv1.ClusterTopologyMachineDeploymentNameLabel] {
			described = group.Metadata
		}
	}
	strategy := described.Annotations[inplace.StrategyAnnotation]
	lacksStrategy := strategy != "" && strategy != owner.GetAnnotations()[inplace.StrategyAnnotation]
	found := conditions.Find(tree.Cluster.Status.Conditions, clusterv1.TopologyReconciledCondition)
	return found != nil && (found.ObservedGeneration < tree.Cluster.Generation || lacksStrategy && !TopologyFailed(*found))
}

// updateOf returns the condition of a Machine whose update in place runs or has failed, or whose host is out of service.
// It explains the Machine's other conditions.
func updateOf(object clustertree.Object) *metav1.Condition {
	if object.GetDeletionTimestamp() != nil || inplace.RecordOf(object).Step == "" && !hostcare.RecordOf(object).OutOfService() {
		return nil
	}
	return findCondition(object.Conditions, func(c metav1.Condition) bool { return c.Type == clusterv1.UpdatingCondition && c.Message != "" })
}

// StoppedMachine returns the Machine whose update a problem asks to repeat; nil if there is none.
func StoppedMachine(tree clustertree.Tree, condition metav1.Condition) *clusterv1.Machine {
	for i := range tree.Machines {
		if id := inplace.RecordOf(&tree.Machines[i]).ID; id != "" && strings.Contains(condition.Message, inplace.RetryAnnotation+"="+id) {
			return &tree.Machines[i]
		}
	}
	return nil
}

// refusesCorrection reports whether the owner of a failed update is blocked for another reason. The advice of the Machine has no effect then.
func (a analysis) refusesCorrection(owner clustertree.Object) bool {
	return slices.ContainsFunc(problemsOf(a.Tree, owner), func(p Problem) bool {
		if owner.Kind == clustertree.ClusterKind.Kind {
			return TopologyFailed(p.Condition)
		}
		return p.NeedsAction && p.Condition.Type == clusterv1.RollingOutCondition && StoppedMachine(a.Tree, p.Condition) == nil
	}) && a.hasFailedUpdate(owner)
}

func (a analysis) hasFailedUpdate(object clustertree.Object) bool {
	return inplace.RecordOf(object).Ended() || slices.ContainsFunc(a.children(object), a.hasFailedUpdate)
}
