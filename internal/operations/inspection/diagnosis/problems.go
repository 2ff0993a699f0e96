// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Problem is an abnormal condition of an object.
type Problem struct {
	clustertree.Object
	Condition metav1.Condition
	// NeedsAction is true if the problem remains until a user acts.
	NeedsAction bool
	// Overdue is true if it needs action only because it has lasted far longer than usual.
	Overdue bool
	// Outcome is what holds a controller of the object up; the zero value if nothing does.
	Outcome outcomes.Outcome
	// Replacement solves the problem without a user; nil for other problems.
	Replacement *Replacement
}

// conditionNeedsAction covers what stops no controller, but their work or the cluster itself.
func conditionNeedsAction(c metav1.Condition) bool {
	switch c.Type {
	case clusterv1.PausedCondition, clusterv1.SetAsideCondition, clusterv1.EtcdQuorumLostCondition, storagev1.VolumeTasksProgressingCondition:
		return IsAbnormal(c) && c.Status != metav1.ConditionUnknown
	}
	return c.Reason == configv1.BuildFailedReason || c.Reason == configv1.SettingsRefusedReason || c.Reason == volumes.AtRiskReason
}

// TopologyFailed reports whether the controller cannot create a Cluster from its ClusterClass.
func TopologyFailed(condition metav1.Condition) bool {
	return condition.Type == clusterv1.TopologyReconciledCondition && condition.Status == metav1.ConditionFalse && condition.Reason == clusterv1.ReconcileFailedReason
}

// Problems returns all problems of a cluster: first the ones that need action, and causes before their effects.
func Problems(tree clustertree.Tree) []Problem {
	var list []Problem
	if tree.Cluster != nil {
		list = slices.Concat(AwaitedTurn(tree), ClusterProblems(tree), heldRotation(tree))
		if !ptr.Deref(tree.Cluster.Status.Initialization.InfrastructureProvisioned, false) {
			list = append(list, InfrastructureProblems(tree)...)
		}
	}
	list = append(list, ControlPlaneProblems(tree)...)
	list = append(list, WorkerProblems(tree)...)
	for _, set := range tree.ResourceSets {
		list = append(list, problemsOf(tree, clustertree.OfResourceSet(set))...)
	}
	for i := range list {
		list[i] = ptr.Deref(awaitedPreparation(tree, list[i]), list[i])
		if list[i].NeedsAction { // a chart that fails beside a normal start ends no wait
			list[i] = ptr.Deref(analysis{tree}.failedInstallation(list[i]), list[i])
		}
	}
	return ActionFirst(list)
}

// besideRollouts are the controllers without which the machines of a Cluster still change, so that they end no wait for those.
var besideRollouts = []string{
	addons.Installer, "dnsspread", "clusterresourceset-binding", "hostreboot", "etcdsnapshot", "volumepolicy", "kubeletcertificates", "machineheal",
	"machinetasks", "machinedelivery", "hostcluster",
}

// ClusterProblems returns the problems of the Cluster itself: a pause, a hook, or a missing object. Its other conditions
// summarize other objects.
func ClusterProblems(tree clustertree.Tree) []Problem {
	return slices.DeleteFunc(problemsOf(tree, clustertree.OfCluster(tree.Cluster)), func(p Problem) bool {
		heldVersion := p.IsHeld() && p.Condition.Type == clusterv1.TopologyReconciledCondition
		if slices.Contains(besideRollouts, p.Outcome.Controller) {
			return true
		}
		return !p.NeedsAction && !heldVersion && !isMissingReference(p.Condition) && !waitsForExtension(p.Condition)
	})
}

// InfrastructureProblems returns the problems of the infrastructure cluster.
func InfrastructureProblems(tree clustertree.Tree) []Problem {
	if tree.Infrastructure == nil {
		return nil
	}
	return ActionFirst(analysis{tree}.hiddenInfrastructureProblem(), problemsOf(tree, clustertree.Of(tree.Infrastructure)))
}

// ControlPlaneProblems returns the problems of the control plane and its Machines.
func ControlPlaneProblems(tree clustertree.Tree) []Problem {
	list := machineProblems(tree, tree.ControlPlaneMachines())
	if tree.ControlPlane != nil {
		plane := clustertree.Of(tree.ControlPlane)
		list = slices.Concat(awaitedSettings(tree, plane), list, problemsOf(tree, plane))
	}
	return ActionFirst(list)
}

// WorkerProblems returns the problems of MachineDeployments, MachineSets, MachinePools and their Machines.
func WorkerProblems(tree clustertree.Tree) []Problem {
	list := machineProblems(tree, tree.WorkerMachines())
	for _, set := range tree.MachineSets {
		list = append(list, problemsOf(tree, clustertree.OfMachineSet(set))...)
	}
	for _, deployment := range tree.MachineDeployments {
		owner := clustertree.OfMachineDeployment(deployment)
		list = slices.Concat(awaitedSettings(tree, owner), list, problemsOf(tree, owner))
	}
	for _, pool := range tree.MachinePools {
		list = append(list, poolProblems(tree, pool)...)
	}
	return ActionFirst(list)
}

// MachinePoolProblems returns the problems of one MachinePool with its objects and Machines.
func MachinePoolProblems(tree clustertree.Tree, pool clusterv1.MachinePool) []Problem {
	return ActionFirst(machineProblems(tree, tree.MachinesOfSet(&pool)), poolProblems(tree, pool))
}

func poolProblems(tree clustertree.Tree, pool clusterv1.MachinePool) []Problem {
	var list []Problem
	for _, object := range slices.Concat(objects(tree.PoolConfigs[pool.Name]), objects(tree.InfraPools[pool.Name])) {
		list = append(list, problemsOf(tree, object)...)
	}
	return append(list, problemsOf(tree, clustertree.OfMachinePool(pool))...)
}

// MachineDeploymentProblems returns the problems of one MachineDeployment with its MachineSets and Machines.
func MachineDeploymentProblems(tree clustertree.Tree, deployment clusterv1.MachineDeployment) []Problem {
	list := machineProblems(tree, tree.MachinesOfDeployment(&deployment))
	for _, set := range tree.MachineSetsOf(&deployment) {
		list = append(list, problemsOf(tree, clustertree.OfMachineSet(set))...)
	}
	owner := clustertree.OfMachineDeployment(deployment)
	return ActionFirst(awaitedSettings(tree, owner), list, problemsOf(tree, owner))
}

// machineProblems returns the problems of Machines. The objects that a Machine refers to are before it.
func machineProblems(tree clustertree.Tree, machines []clusterv1.Machine) []Problem {
	var list []Problem
	for _, machine := range machines {
		if infra := tree.InfraMachines[machine.Name]; infra != nil && !hostcare.RecordOf(&machine).MayBeOff() {
			list = append(list, problemsOf(tree, clustertree.Of(infra))...)
		}
		if bootstrap := tree.BootstrapConfigs[machine.Name]; bootstrap != nil {
			list = append(list, problemsOf(tree, clustertree.Of(bootstrap))...)
		}
		list = append(list, problemsOf(tree, clustertree.OfMachine(machine))...)
	}
	return slices.DeleteFunc(list, func(p Problem) bool {
		return outcomes.Is(p.Condition) && slices.Contains(besideRollouts, p.Outcome.Controller)
	})
}

// problemsOf returns the problems of one object: first the ones with a message, and summaries last.
func problemsOf(tree clustertree.Tree, object clustertree.Object) []Problem {
	var own, summaries []Problem
	for _, condition := range object.Conditions {
		if condition.Type == clusterv1.ReconcilingCondition {
			continue // it repeats the others
		}
		if hosts.IsWarning(condition.Type) {
			continue // a warning, which must end no wait
		}
		if windows.IsHold(condition.Reason) {
			if !hasOpened(tree) {
				own = append(own, Problem{Object: object, Condition: condition})
			}
			continue
		}
		if named, refused := withRefusal(object, condition); refused || startEndsWait(tree, object, condition) {
			own = append(own, Problem{Object: object, Condition: named, NeedsAction: true})
			continue
		}
		problem := Problem{Object: object, Condition: condition, Outcome: outcomeFor(tree, object, condition)}
		explains := problem.Outcome.Reason == condition.Reason || problem.Outcome.Type == condition.Type
		known := isKnownBlock(condition) && (!summaryConditions[condition.Type] || slices.Contains(providerReasons, condition.Reason))
		passes := explains && problem.Outcome.State != outcomes.Failing // unless its controller is stopped
		problem.setNeed(tree, conditionNeedsAction(condition) || explains && stopsController(problem.Outcome, tree.Now) || known && !passes)
		abnormal := condition.Status == metav1.ConditionFalse
		if negativePolarityConditions[condition.Type] || condition.Status == metav1.ConditionUnknown {
			abnormal = problem.NeedsAction && IsAbnormal(condition)
		}
		switch {
		case !abnormal, IsAboutAddons(condition), condition.Type == storagev1.VolumesAvailableCondition:
		case summaryConditions[condition.Type]:
			summaries = append(summaries, problem)
		default:
			own = append(own, problem)
		}
	}
	for _, o := range object.Outcomes {
		reported := func(p Problem) bool { return p.NeedsAction && p.Outcome.Type == o.Type }
		if stopsController(o, tree.Now) && !slices.ContainsFunc(own, reported) {
			problem := Problem{Object: object, Condition: o.Condition, Outcome: o}
			problem.setNeed(tree, true)
			own = append(own, problem)
		}
	}
	return partition(slices.Concat(own, summaries), func(p Problem) bool { return p.Condition.Message != "" })
}

// setNeed leaves no need for action to a problem that ends with the replacement of its Machine.
func (p *Problem) setNeed(tree clustertree.Tree, needsAction bool) {
	if needsAction {
		p.Replacement = replacementFor(tree, p.Object, p.Condition)
		p.NeedsAction = p.Replacement == nil
	}
}

// ActionFirst joins lists of problems, and moves the ones that need action to the front.
func ActionFirst(lists ...[]Problem) []Problem {
	return partition(slices.Concat(lists...), func(p Problem) bool { return p.NeedsAction })
}

// partition moves the problems that match before the others. It keeps their order otherwise.
func partition(list []Problem, matches func(Problem) bool) []Problem {
	var first, rest []Problem
	for _, problem := range list {
		if matches(problem) {
			first = append(first, problem)
		} else {
			rest = append(rest, problem)
		}
	}
	return append(first, rest...)
}
