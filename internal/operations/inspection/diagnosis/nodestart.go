// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/nodestart"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// awaitedStart returns the condition of a Machine whose Node waits for a cloud controller or a Pod network; nil for other objects.
// It explains a failed health check, and the components of a control plane that cannot be read.
func awaitedStart(object clustertree.Object) *metav1.Condition {
	if object.GetDeletionTimestamp() != nil || len(nodestart.WaitsIn(object.Facts)) == 0 {
		return nil
	}
	return conditions.Find(object.Conditions, clusterv1.NodeHealthyCondition)
}

// StartWaits returns the missing parts of a Node, if the problem is about that Node.
func (p Problem) StartWaits() []nodestart.Wait {
	if p.Condition.Type != clusterv1.NodeHealthyCondition && p.Condition.Type != clusterv1.NodeReadyCondition {
		return nil
	}
	return nodestart.WaitsIn(p.Facts)
}

func lacksStart(c metav1.Condition) bool {
	return c.Type == clusterv1.NodeHealthyCondition && (c.Reason == nodestart.NoCloudControllerReason || c.Reason == nodestart.NoNetworkReason)
}

// startEndsWait is false for the Pod network that a user has chosen to install after the command, unless no Node can join without it.
func startEndsWait(tree clustertree.Tree, machine clustertree.Object, c metav1.Condition) bool {
	comesLater := c.Reason == nodestart.NoNetworkReason && tree.Cluster != nil && effective.Of(tree.Cluster).OwnNetwork.Or(true)
	return lacksStart(c) && (!comesLater || len(nodestart.NetworkFirst.In(machine.Facts)) > 0)
}

// taintedNodes returns the Machines that are ready although no cloud controller has initialized their Node. Their kubelet sets the provider ID.
func (a analysis) taintedNodes() (list []Problem) {
	for _, machine := range a.Machines {
		if at := slices.IndexFunc(machine.Status.Conditions, lacksStart); at >= 0 && machine.Status.Conditions[at].Status == metav1.ConditionTrue {
			list = append(list, Problem{Object: clustertree.OfMachine(machine), Condition: machine.Status.Conditions[at], NeedsAction: true})
		}
	}
	return list
}

// failedInstallation returns the chart, release or ClusterResourceSet that may be why a Node waits for a Pod that does not exist; nil if there is
// none. Nothing declares the purpose of a chart, so each one counts that has never reached the cluster.
func (a analysis) failedInstallation(waiting Problem) *Problem {
	waits := waiting.StartWaits()
	if waiting.Condition.Reason == nodestart.NoNetworkReason {
		waits = slices.DeleteFunc(waits, func(wait nodestart.Wait) bool { return wait.Part != nodestart.Network })
	}
	if len(waits) == 0 || waits[0].Pod != "" || slices.ContainsFunc(a.Machines, hasStarted) {
		return nil
	}
	for _, object := range each(slices.Concat(a.Releases, a.Charts), clustertree.Of) {
		if problem := chartProblem(object); problem != nil && a.keepsChartAway(object, *problem) {
			if found := (Problem{Object: object, Condition: *problem, NeedsAction: true}); !isOfEarlierSpec(found) {
				return &found
			}
		}
	}
	for _, set := range each(a.ResourceSets, clustertree.OfResourceSet) {
		if problem := NotReady(set); problem != nil {
			if found := a.rootProblem(set, *problem); found.NeedsAction {
				return &found
			}
		}
	}
	return nil
}

// hasStarted proves that the cluster has got both parts.
func hasStarted(m clusterv1.Machine) bool {
	return conditions.HasStatus(m.Status.Conditions, clusterv1.NodeHealthyCondition, metav1.ConditionTrue) && len(nodestart.WaitsIn(m.Status.Conditions)) == 0
}

func (a analysis) keepsChartAway(object clustertree.Object, problem metav1.Condition) bool {
	if object.Kind == helmv1.HelmChartProxyKind {
		hasRelease := slices.ContainsFunc(a.Releases, func(release *contract.Object) bool { return charts.ChartOf(release) == object.GetName() })
		return a.chartIsBlocked(object) && problem.Reason != helmv1.WaveStoppedReason && !hasRelease
	}
	_, installed := object.GetAnnotations()[helmv1.InstalledAnnotation]
	revision, _, _ := unstructured.NestedInt64(object.Content(), "status", "revision")
	_, timedOut := charts.TimedOut.First(object.Facts) // an effect of Nodes that run no Pods
	return !installed && a.chartIsBlocked(object) && (revision == 0 || !timedOut)
}

// withFailedInstallation keeps the problem of the Machine as a finding, because the chart may have another purpose.
func (a analysis) withFailedInstallation(chain Chain) Chain {
	root := chain.root()
	if cause := a.failedInstallation(root); cause != nil {
		chain.Problems = append(chain.Problems, *cause)
		chain.AlsoNotReady = slices.DeleteFunc(chain.AlsoNotReady, func(name string) bool { return name == cause.String() })
		if root.NeedsAction && chain.displaced == nil {
			chain.displaced = &root
		}
	}
	return chain
}

// withNetworkReport continues from a Node that waits for Slipway's Pod network to the report of the agent that holds it, which names the port.
func (a analysis) withNetworkReport(start clustertree.Object, chain Chain) Chain {
	isHeld := func(waits []nodestart.Wait) bool {
		return len(waits) == 1 && waits[0].Part == nodestart.Network && (waits[0].Fault == "" || waits[0].Fault == addons.Unready)
	}
	root := chain.root()
	if !isHeld(root.StartWaits()) {
		return chain
	}
	for _, report := range AddonProblems(a.Tree) {
		node := addons.FindingIn(report.Facts).Node
		if report.Condition.Reason != addons.NetworkFailingReason || !slices.ContainsFunc(a.Machines, func(m clusterv1.Machine) bool {
			return m.Status.NodeRef.Name == node && isHeld(nodestart.WaitsIn(m.Status.Conditions))
		}) {
			continue
		}
		if start.Kind == clusterv1.ClusterKind {
			chain.Problems, chain.AlsoNotReady = nil, append([]string{root.String()}, chain.AlsoNotReady...)
		}
		chain.Problems = append(chain.Problems, report)
	}
	return chain
}

// ReplacementNotes names each health check that replaces Machines for a problem that their successors have too.
func ReplacementNotes(tree clustertree.Tree, start clustertree.Object) (notes []string) {
	own, seen := machineOf(tree, start), map[string]bool{}
	// A short timeout replaces a Machine before it reports a missing part itself.
	lacking := slices.ContainsFunc(tree.Machines, func(m clusterv1.Machine) bool { return slices.ContainsFunc(m.Status.Conditions, lacksStart) })
	started := slices.ContainsFunc(tree.Machines, hasStarted)
	for i := range tree.Machines {
		machine := &tree.Machines[i]
		waits := lacking && !started || (lacking || machines.AwaitsRemediation(machine)) && awaitedStart(clustertree.OfMachine(*machine)) != nil
		refused := slices.ContainsFunc(objects(tree.InfraMachines[machine.Name]), func(infra clustertree.Object) bool {
			return refusalOf(analysis{tree}, infra, metav1.Condition{}) != nil
		})
		inScope := own == nil || own == machine
		if !waits && !refused || !inScope || metav1.GetControllerOf(machine) == nil {
			continue
		}
		check := responsibleHealthCheck(tree, machine)
		if check == nil || seen[check.Name] || !ownerReplaces(tree, machine) {
			continue
		}
		if machines.AwaitsRemediation(machine) || len(runningTimeouts(tree.Cluster, check, machine)) > 0 {
			seen[check.Name] = true
			notes = append(notes, fmt.Sprintf("MachineHealthCheck %s replaces Machine %s and its successors until the cause is removed; a replacement does not help.",
				check.Name, machine.Name))
		}
	}
	return notes
}
