// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Chain leads from an object to the root cause of its problem.
type Chain struct {
	// Problems starts with the object itself and ends with the root cause. It is empty if the object is ready.
	Problems []Problem
	// AlsoNotReady lists other objects, as "Kind/name", that could be causes too. For a ready object, it lists its children
	// that are not ready.
	AlsoNotReady []string
	// displaced needs action too, after the root cause.
	displaced *Problem
}

// RootCause follows an object that is not ready to the root cause.
func RootCause(tree clustertree.Tree, start clustertree.Object) Chain {
	a := analysis{tree}
	if StandsAlone(start.Kind) {
		var chain Chain
		if problem := OwnProblem(tree, start); problem != nil {
			chain.Problems = []Problem{*problem}
		}
		return analysis{clustertree.Tree{StartControllers: tree.StartControllers}}.current(start, chain) // no failure of a Cluster explains it
	}
	chain := a.withSettings(a.withTurn(a.follow(start)))
	if start.Kind == clustertree.ClusterKind.Kind || withStatus(start, addons.UpToDateCondition, metav1.ConditionFalse) != nil {
		chain = a.withPreparation(a.withVolumes(start, a.withAddons(start, chain)))
	}
	return a.withOutcomes(start, a.withNetworkReport(start, a.withFailedInstallation(a.current(start, chain))))
}

func (a analysis) follow(start clustertree.Object) Chain {
	condition := NotReady(start)
	if condition == nil && start.Kind == clustertree.MachineKind.Kind {
		if outdated := conditions.Find(start.Conditions, clusterv1.UpToDateCondition); outdated != nil && outdated.Status != metav1.ConditionTrue {
			condition = outdated
		}
	}
	if condition == nil {
		return Chain{AlsoNotReady: names(slices.DeleteFunc(a.children(start), isReady))}
	}
	if problems := outageChain(a.Tree, Problem{Object: start, Condition: *condition}); problems != nil {
		return Chain{Problems: problems}
	}
	var chain Chain
	visited := map[string]bool{}
	for object := start; ; {
		visited[object.String()] = true
		next, others := a.nextCause(object, *condition, visited)
		chain.AlsoNotReady = append(chain.AlsoNotReady, names(others)...)
		if next == nil {
			chain.Problems = append(chain.Problems, a.rootProblem(object, *condition))
			chain.AlsoNotReady = slices.DeleteFunc(chain.AlsoNotReady, func(name string) bool { return visited[name] })
			return chain
		}
		if withOwners := hookOwners(object, *condition); withOwners != nil {
			condition = withOwners
		}
		chain.Problems = append(chain.Problems, Problem{Object: object, Condition: *condition})
		object, condition = *next, NotReady(*next)
	}
}

func isReady(object clustertree.Object) bool { return NotReady(object) == nil }

func names(objects []clustertree.Object) []string {
	var list []string
	for _, object := range objects {
		list = append(list, object.String())
	}
	return list
}

// nextCause returns the object that another one waits for, and the other candidates. It returns nil for a root cause.
func (a analysis) nextCause(object clustertree.Object, condition metav1.Condition, visited map[string]bool) (next *clustertree.Object, others []clustertree.Object) {
	if setAside(object) != nil || withoutEtcd(object) != nil {
		return nil, nil
	}
	if a.Cluster != nil && conditions.HasStatus(a.Cluster.Status.Conditions, clusterv1.EtcdQuorumLostCondition, metav1.ConditionTrue) {
		return new(clustertree.OfCluster(a.Cluster)), nil
	}
	if slices.ContainsFunc(object.Conditions, TopologyFailed) && a.hasFailedUpdate(object) {
		return nil, nil // no correction of the update gets through
	}
	if hostcare.RecordOf(object).OutOfService() && updateOf(object) != nil {
		return nil, nil // its Host may be off on purpose
	}
	owner := a.ControllerOf(object)
	dependsOnOwner := owner != nil && !visited[owner.String()] && lacksObject(object)
	if dependsOnOwner && failedWrite(a, *owner) != nil && !isReady(*owner) {
		return owner, nil
	}
	if condition.Type == clusterv1.PausedCondition || slices.ContainsFunc(object.Conditions, isMissingReference) || failedWrite(a, object) != nil {
		return nil, nil
	}
	candidates := slices.DeleteFunc(a.children(object), func(child clustertree.Object) bool {
		// A Machine that waits for the removal of its etcd member waits for the control plane, not the reverse.
		return visited[child.String()] || isReady(child) || (a.isControlPlane(object) && WaitsForEtcdRemoval(child))
	})
	except := func(chosen clustertree.Object) []clustertree.Object {
		if object.Kind == clustertree.MachineKind.Kind { // its children wait for each other
			return nil
		}
		return slices.DeleteFunc(slices.Clone(candidates), func(o clustertree.Object) bool { return o.String() == chosen.String() })
	}
	if blocked := slices.IndexFunc(candidates, a.needsActionBelow); blocked >= 0 {
		return &candidates[blocked], except(candidates[blocked])
	}
	if a.needsAction(object) || updateOf(object) != nil || slices.ContainsFunc(object.Conditions, waitsForExtension) {
		return nil, nil
	}
	if waitsOnlyForWindow(object, condition, candidates) {
		return nil, nil
	}
	if found := a.prerequisite(object, condition); found != nil && !visited[found.String()] && !isReady(*found) {
		return found, except(*found)
	}
	if len(candidates) == 0 {
		return nil, nil
	}
	slices.SortStableFunc(candidates, a.compareCauses)
	likely := candidates[0]
	if likely.Kind == clustertree.MachineKind.Kind && a.joinIsOnHold(likely.GetName()) {
		return nil, candidates // the Machines wait for the object
	}
	return &likely, except(likely)
}

// needsAction reports whether a problem of the object itself needs action.
func (a analysis) needsAction(object clustertree.Object) bool {
	if waiting := awaitedStart(object); a.chartIsBlocked(object) || waiting != nil && lacksStart(*waiting) {
		return true
	}
	return setAside(object) != nil || failedWrite(a, object) != nil || slices.ContainsFunc(problemsOf(a.Tree, object), func(p Problem) bool {
		// Most problems do not prevent a deletion.
		return p.NeedsAction && (object.GetDeletionTimestamp() == nil || p.Condition.Type == clusterv1.DeletingCondition ||
			p.Condition.Type == clusterv1.PausedCondition || len(object.Outcomes) > 0 && stopsController(p.Outcome, a.Now))
	})
}

// needsActionBelow also reports problems of the objects below.
func (a analysis) needsActionBelow(object clustertree.Object) bool {
	return !isReady(object) && (a.needsAction(object) || slices.ContainsFunc(a.children(object), a.needsActionBelow))
}

// compareCauses sorts broken objects first, then changing ones, then objects that wait for another part of the cluster.
// Machines with equal priority are sorted by age of the condition.
func (a analysis) compareCauses(x, y clustertree.Object) int {
	priority := func(object clustertree.Object) int {
		config := a.BootstrapConfigs[object.GetName()]
		if object.Kind == clustertree.MachineKind.Kind && config != nil && a.prerequisite(clustertree.Of(config), metav1.Condition{}) != nil {
			return 2
		}
		if a.isOutdated(object, *NotReady(object)) { // it waits for its successor
			return 2
		}
		if windows.IsHold(NotReady(object).Reason) {
			return 2
		}
		switch NotReady(object).Type {
		case clusterv1.ReadyCondition, clusterv1.AvailableCondition, clusterv1.DeletingCondition:
			return 0
		}
		return 1
	}
	if order := priority(x) - priority(y); order != 0 || x.Kind != clustertree.MachineKind.Kind || y.Kind != clustertree.MachineKind.Kind {
		return order
	}
	return NotReady(x).LastTransitionTime.Compare(NotReady(y).LastTransitionTime.Time)
}

// missingReferenceReasons report that a referenced object does not exist.
var missingReferenceReasons = []string{clusterv1.ObjectDoesNotExistReason, clusterv1.ObjectDeletedReason}

func isMissingReference(condition metav1.Condition) bool {
	return IsAbnormal(condition) && slices.Contains(missingReferenceReasons, condition.Reason)
}

// rootReasons need action if they are the root cause. Otherwise the object may work in spite of them.
var rootReasons = append([]string{
	machines.TemplateChangedReason, clusterv1.InPlaceUpdateFailedReason, hostcare.StoppedReason, maintenancev1.NoWindowReason,
}, missingReferenceReasons...)

func (a analysis) rootProblem(object clustertree.Object, condition metav1.Condition) Problem {
	condition = a.evidence(object, condition)
	_, refusal := RefusedRepair(a.Tree, object)
	ofCloud, _ := RefusalIn(object, condition.Message)
	known := slices.Contains(rootReasons, condition.Reason) && !getsObjects(a.Tree, object)
	return Problem{
		Object: object, Condition: condition, Outcome: outcomeFor(a.Tree, object, condition),
		NeedsAction: a.needsAction(object) || condition.Type == clusterv1.PausedCondition || known ||
			hostNeedsAction(object, condition) || refusal != nil || ofCloud != "",
		Replacement: replacementFor(a.Tree, object, condition),
	}
}

// evidence returns the condition with the most information on a root cause. Given is the condition by which the object is not ready, which may
// only summarize others. A failed topology comes before missing references, because it would create the missing objects.
func (a analysis) evidence(object clustertree.Object, given metav1.Condition) metav1.Condition {
	first := cmp.Or(setAside(object), hookOwners(object, given), refusalOf(a, object, given))
	if first != nil || given.Type == clusterv1.PausedCondition || given.Type == clusterv1.DeletingCondition {
		return *cmp.Or(first, &given)
	}
	problems := ActionFirst(problemsOf(a.Tree, object))
	return *cmp.Or(withoutEtcd(object), updateOf(object), chartProblem(object), awaitedStart(object), findCondition(object.Conditions, TopologyFailed),
		findCondition(object.Conditions, waitsForExtension), failedWrite(a, object), missingReference(problems), failedHealthCheck(object),
		specificProblem(problems, given), specificUnknown(object, given), &given)
}

// waitsForExtension reports whether a condition has the message of a runtime extension that blocks or fails.
func waitsForExtension(c metav1.Condition) bool {
	return c.Reason == runtimev1.LifecycleHookBlockingReason || c.Reason == runtimev1.ExtensionFailedReason ||
		c.Reason == clusterv1.WaitingForBeforeDeleteHookReason
}

// failedWrite returns the condition that reports a webhook which does not answer, or explains why Machines lack the
// objects that their owner creates.
func failedWrite(a analysis, object clustertree.Object) *metav1.Condition {
	failing := HeldBy(a.Tree, object, outcomes.Failing)
	if failing.State == "" || failing.Reason != clusterv1.WebhookUnavailableReason && !slices.ContainsFunc(a.children(object), lacksObject) {
		return nil
	}
	return cmp.Or(conditions.Find(object.Conditions, failing.Type), &failing.Condition)
}

func lacksObject(machine clustertree.Object) bool {
	return machine.Kind == clustertree.MachineKind.Kind &&
		slices.ContainsFunc(machine.Conditions, func(c metav1.Condition) bool { return c.Reason == clusterv1.ObjectDoesNotExistReason })
}

func missingReference(problems []Problem) *metav1.Condition {
	for _, problem := range problems {
		if isMissingReference(problem.Condition) {
			return &problem.Condition
		}
	}
	return nil
}

// failedHealthCheck also contains the reason why the owner has not replaced the Machine yet.
func failedHealthCheck(object clustertree.Object) *metav1.Condition {
	failed := withStatus(object, clusterv1.HealthCheckSucceededCondition, metav1.ConditionFalse)
	if failed == nil {
		return nil
	}
	explained := *failed
	if owner := withStatus(object, clusterv1.OwnerRemediatedCondition, metav1.ConditionFalse); owner != nil && owner.Message != "" {
		explained.Message += fmt.Sprintf("; not replaced yet (%s): %s", owner.Reason, owner.Message)
	}
	return &explained
}

func specificProblem(list []Problem, given metav1.Condition) *metav1.Condition {
	if len(list) == 0 || !list[0].NeedsAction && (summaryConditions[list[0].Condition.Type] || !summaryConditions[given.Type]) {
		return nil
	}
	return &list[0].Condition
}

func specificUnknown(object clustertree.Object, given metav1.Condition) *metav1.Condition {
	if !summaryConditions[given.Type] {
		return nil
	}
	return findCondition(object.Conditions, func(c metav1.Condition) bool {
		return c.Status == metav1.ConditionUnknown && !summaryConditions[c.Type] && !negativePolarityConditions[c.Type] && !IsAboutAddons(c) && c.Message != ""
	})
}

func findCondition(list []metav1.Condition, matches func(metav1.Condition) bool) *metav1.Condition {
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return &list[i]
	}
	return nil
}
