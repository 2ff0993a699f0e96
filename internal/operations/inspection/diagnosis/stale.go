// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/podadmission"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/safety/starts"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// ControllersStoppedReason is a finding of all objects while no controllers run.
const ControllersStoppedReason = "ControllersStopped"

// current replaces a root cause that is an outdated report, or the effect of a failure that owners do not wait for.
func (a analysis) current(start clustertree.Object, chain Chain) Chain {
	root := chain.root()
	switch {
	case a.StartControllers != "":
		stopped := conditions.False("ControllersRunning", ControllersStoppedReason, "no controllers run, so its status may be outdated, and nothing is repaired")
		problem := Problem{Object: start, Condition: stopped, NeedsAction: true}
		if root.Condition.Type == clusterv1.SetAsideCondition { // it outlasts a start of the controllers, and may be why they have stopped
			chain.displaced = &problem
			return chain
		}
		return Chain{Problems: []Problem{problem}}
	case root.Condition.Type == clusterv1.EtcdQuorumLostCondition:
		for _, fault := range a.faults(analysis.brokenPart, analysis.failedHost) {
			// etcd may well work, or return with a renewal, and a recovery would lose writes.
			if repair := healing.RecordOf(fault); hosts.JumpHostFails.Holds(fault.Facts) || fault.Condition.Reason == healing.ExpiredReason ||
				repair.Active() && repair.Renews {
				return Chain{Problems: []Problem{fault}}
			}
			chain.Problems[len(chain.Problems)-1].Condition.Message += "\n" + CauseText(fault)
		}
		return chain
	case slices.Contains([]string{clusterv1.PausedCondition, clusterv1.SetAsideCondition, clusterv1.RestoringEtcdCondition}, root.Condition.Type),
		BrokenControlPlane(a.Tree) != nil:
		return chain
	}
	if a.Cluster != nil && start.GetDeletionTimestamp() == nil && a.Cluster.DeletionTimestamp == nil {
		for _, cause := range a.deeperCauses(start, root) {
			if path := a.path(start, cause); path != nil {
				return a.redirect(chain, path)
			}
		}
	}
	if root.Object.Object != nil && isOfEarlierSpec(root) {
		chain.Problems[len(chain.Problems)-1] = Problem{Object: root.Object, Condition: changeNotObserved}
	}
	return chain
}

// root is the zero value for a ready object.
func (c Chain) root() Problem {
	if len(c.Problems) == 0 {
		return Problem{}
	}
	return c.Problems[len(c.Problems)-1]
}

// deeperCauses returns the failures that explain more than a root cause, the best first.
func (a analysis) deeperCauses(start clustertree.Object, root Problem) []Problem {
	causes, cluster := a.faults(analysis.brokenPart, analysis.failedHost), clustertree.OfCluster(a.Cluster)
	if !root.NeedsAction && root.Condition.Reason != starts.WaitingReason {
		causes = append(causes, a.hiddenInfrastructureProblem()...)
	}
	if lost := a.lostConnection(); lost != nil {
		if comesFromWorkload(root) && root.Condition.Reason != clusterv1.ConnectionDownReason {
			causes = append(causes, Problem{Object: cluster, Condition: *lost})
		}
		return causes
	}
	// These are effects too if a provider reports a problem.
	explaining := func(rules ...faultRule) (list []Problem) {
		for _, fault := range a.faults(rules...) {
			fault.NeedsAction = a.holdsRepair(root, fault)
			ofSibling := func() bool { return root.Kind == fault.Kind && root.GetName() != fault.GetName() }
			if fault.NeedsAction || root.Object.Object == nil || comesFromWorkload(root) && !ofSibling() {
				list = append(list, fault)
			}
		}
		return list
	}
	causes = append(causes, explaining(analysis.silentNode)...)
	if root.Object.Object == nil || IsAboutAddons(root.Condition) {
		causes = append(causes, a.taintedNodes()...)
	}
	components := explaining(analysis.failedMember, analysis.failedPod)
	if refused := withStatus(cluster, podadmission.Condition, metav1.ConditionFalse); refused != nil {
		// The webhook itself needs the network.
		cutOff := root.Condition.Reason == addons.NetworkFailingReason
		concernsStart := func(p Problem) bool { return a.path(start, p) != nil }
		if !cutOff && (start.Kind == cluster.Kind || root.Object.Object != nil || slices.ContainsFunc(components, concernsStart)) {
			causes = append(causes, Problem{Object: cluster, Condition: *refused, NeedsAction: true})
		}
	}
	return append(causes, components...)
}

// holdsRepair reports whether a root cause only asks to give up the volumes of a failed Machine.
func (a analysis) holdsRepair(root, fault Problem) bool {
	held := HeldMachine(a.Tree, root)
	return held != nil && held == machineOf(a.Tree, fault.Object)
}

// lostConnection is nil for a cluster that has never answered.
func (a analysis) lostConnection() *metav1.Condition {
	if a.Cluster == nil || !ptr.Deref(a.Cluster.Status.Initialization.ControlPlaneInitialized, false) {
		return nil
	}
	return withStatus(clustertree.OfCluster(a.Cluster), clusterv1.RemoteConnectionProbeCondition, metav1.ConditionFalse)
}

// comesFromWorkload reports whether a problem was read from the API of the workload cluster.
func comesFromWorkload(p Problem) bool {
	return slices.Contains(podConditions, p.Condition.Type) || slices.Contains([]string{
		clusterv1.NodeReadyCondition, clusterv1.NodeHealthyCondition, controlplanev1.EtcdMemberHealthyCondition, addons.ReadyCondition, podadmission.Condition,
		controlplanev1.EtcdClusterHealthyCondition, controlplanev1.ControlPlaneComponentsHealthyCondition,
	}, p.Condition.Type)
}

// isOfEarlierSpec needs more than the condition's own generation, which another controller may not renew.
func isOfEarlierSpec(p Problem) bool {
	earlier := func(c metav1.Condition) bool {
		return c.ObservedGeneration > 0 && c.ObservedGeneration < p.GetGeneration()
	}
	return earlier(p.Condition) && (notObserved(p.Object) != nil || !slices.ContainsFunc(p.Conditions, func(c metav1.Condition) bool { return !earlier(c) }))
}

// path leads from an object through the owners of a cause; nil if the cause concerns another part of the cluster.
func (a analysis) path(start clustertree.Object, cause Problem) []Problem {
	path, visited := []Problem{cause}, map[string]bool{cause.String(): true}
	add := func(object clustertree.Object) {
		if condition := NotReady(object); condition != nil && !visited[object.String()] {
			path = slices.Insert(path, 0, Problem{Object: object, Condition: *condition})
		}
		visited[object.String()] = true
	}
	for owner := a.ControllerOf(cause); owner != nil && !visited[owner.String()] && !visited[start.String()]; owner = a.ControllerOf(owner) {
		add(*owner)
	}
	if !visited[start.String()] && start.Kind != clusterv1.ClusterKind && cause.Kind != clusterv1.ClusterKind {
		return nil
	}
	add(start)
	return path
}

func (a analysis) redirect(chain Chain, path []Problem) Chain {
	next := Chain{Problems: path}
	isOnPath := func(name string) bool {
		return slices.ContainsFunc(path, func(p Problem) bool { return p.String() == name })
	}
	next.AlsoNotReady = slices.DeleteFunc(chain.AlsoNotReady, isOnPath)
	if root := chain.root(); root.NeedsAction && !comesFromWorkload(root) && !a.holdsRepair(root, next.root()) &&
		root.Condition.Reason != next.root().Condition.Reason {
		next.displaced = &root
	}
	return next
}
