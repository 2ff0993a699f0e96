// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"

	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Problem is an abnormal condition of an object.
type Problem struct {
	clustertree.Object
	Condition metav1.Condition
	// NeedsAction is true if the problem remains until a user acts.
	NeedsAction bool
	// Outcome is what holds a controller of the object up; the zero value if nothing does.
	Outcome outcomes.Outcome
	// Replacement solves the problem without a user; nil for other problems.
	Replacement *Replacement
}

// reasonsNeedingAction are condition reasons for problems that a controller cannot solve.
var reasonsNeedingAction = map[string]bool{
	"ImageNotAvailable": true, "NameTaken": true, "KernelLimitReached": true, "NetworkNotAvailable": true,
	"ContainerEngineUnavailable": true, "InvalidLoadBalancerConfig": true, "InvalidBootstrapData": true,
	"BootstrapFailed": true, "ContainerDeleted": true, "TopologyNotServed": true,
	"KubeletRestarting": true, "NotAllowedByPolicy": true, "InvalidPolicy": true,
	hostsv1.NoHostFitsReason: true, hostsv1.HostLostReason: true, hostsv1.BundleNotAvailableReason: true,
}

// providerReasons need action, and only conditions that otherwise summarize others report them.
var providerReasons = []string{"NoProvider", clusterv1.ProviderUnavailableReason, clusterv1.TerminalFailureReason, clusterv1.WebhookUnavailableReason}

// conditionsNeedingAction are combinations of a type, a status and a reason that need action. An empty reason matches all.
var conditionsNeedingAction = []metav1.Condition{
	{Type: clusterv1.PausedCondition, Status: metav1.ConditionTrue},
	{Type: clusterv1.SetAsideCondition, Status: metav1.ConditionTrue},
	{Type: clusterv1.TopologyReconciledCondition, Status: metav1.ConditionFalse, Reason: clusterv1.ReconcileFailedReason},
	{Type: clusterv1.RotatingAuthoritiesCondition, Status: metav1.ConditionTrue, Reason: clusterv1.RotationBlockedReason},
	{Type: clusterv1.EtcdQuorumLostCondition, Status: metav1.ConditionTrue},
	{Type: storagev1.VolumeTasksProgressingCondition, Status: metav1.ConditionFalse},
	{Type: configv1.ProgramsAvailableCondition, Status: metav1.ConditionFalse, Reason: configv1.BuildFailedReason},
	{Type: clusterv1.RestoringEtcdCondition, Status: metav1.ConditionTrue, Reason: clusterv1.RestoreBlockedReason},
	{Type: infrav1.BootstrapCompletedCondition, Status: metav1.ConditionFalse, Reason: infrav1.FailedReason},
	{Type: addonsv1.ResourcesAppliedCondition, Status: metav1.ConditionFalse, Reason: addonsv1.WrongSecretTypeReason},
	{Type: addonsv1.ResourcesAppliedCondition, Status: metav1.ConditionFalse, Reason: "InvalidManifest"},
}

func conditionNeedsAction(condition metav1.Condition) bool {
	if condition.Status != metav1.ConditionTrue && (reasonsNeedingAction[condition.Reason] || slices.Contains(providerReasons, condition.Reason)) {
		return true
	}
	return asksToStopPod(condition) || SettingsNeedAction(condition) || slices.ContainsFunc(conditionsNeedingAction, func(c metav1.Condition) bool {
		return c.Type == condition.Type && c.Status == condition.Status && (c.Reason == "" || c.Reason == condition.Reason)
	})
}

// TopologyFailed reports whether the controller cannot create a Cluster from its ClusterClass.
func TopologyFailed(condition metav1.Condition) bool {
	return condition.Type == clusterv1.TopologyReconciledCondition && condition.Status == metav1.ConditionFalse && condition.Reason == clusterv1.ReconcileFailedReason
}

// BlockedEvent returns the event with which a controller reported the object as blocked, if the condition still has its
// message; nil otherwise. Its reason is more specific than that of most conditions.
//
// The comparison only detects outdated events, which Kubernetes keeps for an hour: controllers write the same message to
// the event and to the condition.
func BlockedEvent(tree clustertree.Tree, uid types.UID, condition metav1.Condition) *eventsv1.Event {
	for i := range tree.BlockedEvents {
		event := &tree.BlockedEvents[i]
		note := strings.TrimSuffix(event.Note, " ...") // the engine truncates long notes
		if event.Regarding.UID == uid && note != "" && strings.Contains(condition.Message, note) {
			return event
		}
	}
	return nil
}

// FailureEvent is like BlockedEvent for an action that failed. Its note begins with the action, which conditions omit.
func FailureEvent(tree clustertree.Tree, uid types.UID, condition metav1.Condition) *eventsv1.Event {
	for i := range tree.FailureEvents {
		event := &tree.FailureEvents[i]
		_, failure, _ := strings.Cut(strings.TrimSuffix(event.Note, " ..."), ": ")
		if event.Regarding.UID == uid && failure != "" && strings.Contains(condition.Message, failure) {
			return event
		}
	}
	return nil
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

// ClusterProblems returns the problems of the Cluster itself: a pause, a hook, or a missing object. Its other conditions
// summarize other objects.
func ClusterProblems(tree clustertree.Tree) []Problem {
	return slices.DeleteFunc(problemsOf(tree, clustertree.OfCluster(tree.Cluster)), func(p Problem) bool {
		heldVersion := p.IsHeld() && p.Condition.Type == clusterv1.TopologyReconciledCondition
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
	return list
}

// problemsOf returns the problems of one object: first the ones with a message, and summaries last.
func problemsOf(tree clustertree.Tree, object clustertree.Object) []Problem {
	var own, summaries []Problem
	for _, condition := range object.Conditions {
		if condition.Type == clusterv1.ReconcilingCondition {
			continue // it repeats the others
		}
		if condition.Type == hosts.BundleCondition {
			continue // a warning, which must end no wait
		}
		if windows.IsHold(condition.Reason) {
			if !hasOpened(tree) {
				own = append(own, Problem{Object: object, Condition: condition})
			}
			continue
		}
		if named, refused := withRefusal(object, condition); refused || startEndsWait(tree, condition) {
			own = append(own, Problem{Object: object, Condition: named, NeedsAction: true})
			continue
		}
		if asksForConsent(object, condition) {
			own = append(own, Problem{Object: object, Condition: condition, NeedsAction: awaitsConsent(tree, object, condition)})
			continue
		}
		needsAction := conditionNeedsAction(condition) || BlockedEvent(tree, object.GetUID(), condition) != nil
		needsAction = needsAction || condition.Type == addonsv1.ResourcesAppliedCondition && tree.ResourceSetNeedsAction(object)
		needsAction = needsAction && !hostMayFollow(tree, condition)
		if AsksAboutUpdate(condition) {
			needsAction = isCurrentStop(tree, object, condition)
		}
		var replacement *Replacement
		if needsAction {
			replacement = replacementFor(tree, object, condition)
			needsAction = replacement == nil
		}
		abnormal := condition.Status == metav1.ConditionFalse
		if negativePolarityConditions[condition.Type] || condition.Status == metav1.ConditionUnknown {
			abnormal = needsAction
		}
		switch problem := (Problem{Object: object, Condition: condition, NeedsAction: needsAction, Replacement: replacement}); {
		case !abnormal, IsAboutAddons(condition), condition.Type == storagev1.VolumesAvailableCondition:
		case summaryConditions[condition.Type]:
			// The summarized condition needs the action, except that nothing else reports the problems of a provider.
			problem.NeedsAction = needsAction && slices.Contains(providerReasons, condition.Reason)
			summaries = append(summaries, problem)
		default:
			own = append(own, problem)
		}
	}
	return partition(slices.Concat(own, summaries), func(p Problem) bool { return p.Condition.Message != "" })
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
