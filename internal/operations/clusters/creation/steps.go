// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/safety/starts"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Steps returns the phases in order. A later one can be done before an earlier one.
func Steps(tree clustertree.Tree) []diagnosis.Step {
	if tree.Cluster == nil {
		return []diagnosis.Step{{Title: "Cluster", Detail: "it does not exist"}}
	}
	list := []diagnosis.Step{infrastructureStep(tree), controlPlaneStep(tree)}
	if len(tree.ResourceSets) > 0 {
		list = append(list, networkStep(tree))
	}
	workersWanted := DesiredWorkers(tree)
	if workersWanted > 0 {
		joined := countJoined(tree.WorkerMachines())
		list = append(list, diagnosis.Step{
			Title: "Workers", Done: joined >= workersWanted,
			Detail: fmt.Sprintf("%d of %d joined", joined, workersWanted),
		})
	}
	desired := workersWanted + desiredControlPlaneMachines(tree)
	if HasOwnNetwork(tree.Cluster) {
		return append(list, joinStep(tree, desired))
	}
	ready := countReadyNodes(tree.Machines)
	list = append(list, diagnosis.Step{
		Title: "Nodes", Done: ready >= desired && len(tree.Machines) == desired,
		Detail: fmt.Sprintf("%d of %d Ready", ready, desired),
	}, availabilityStep(tree))
	return append(list, diagnosis.AddonSteps(tree)...)
}

// Problems returns the problems that can keep a new cluster from becoming ready.
func Problems(tree clustertree.Tree) []diagnosis.Problem {
	return diagnosis.ActionFirst(diagnosis.Problems(tree), diagnosis.AddonProblems(tree))
}

// availabilityStep is needed because nodes can be Ready while parts of the control plane are still
// starting.
func availabilityStep(tree clustertree.Tree) diagnosis.Step {
	s := diagnosis.Step{Title: "Availability", Cause: "not reported yet"}
	if available := conditions.Find(tree.Cluster.Status.Conditions, clusterv1.AvailableCondition); available != nil {
		s.Done = available.Status == metav1.ConditionTrue
		s.Cause = foreign.DropRepeatedCauses(strings.TrimPrefix(phrase.FirstLine(available.Message), "* "))
	}
	if s.Done {
		s.Cause = ""
	}
	return s
}

func infrastructureStep(tree clustertree.Tree) diagnosis.Step {
	s := diagnosis.Step{Title: "Infrastructure", Done: ptr.Deref(tree.Cluster.Status.Initialization.InfrastructureProvisioned, false)}
	if !s.Done {
		s.Cause = firstProblem(diagnosis.InfrastructureProblems(tree))
	}
	return s
}

func controlPlaneStep(tree clustertree.Tree) diagnosis.Step {
	s := diagnosis.Step{Title: "Control plane", Done: ptr.Deref(tree.Cluster.Status.Initialization.ControlPlaneInitialized, false)}
	switch {
	case s.Done:
	case len(diagnosis.AwaitedTurn(tree)) > 0:
		s.Detail = starts.Message
	default:
		s.Cause = firstProblem(diagnosis.ControlPlaneProblems(tree))
	}
	return s
}

func networkStep(tree clustertree.Tree) diagnosis.Step {
	applied, all := 0, 0
	for _, set := range tree.ResourceSets {
		count, _ := tree.AppliedResources(set)
		applied, all = applied+count, all+len(set.Spec.Resources)
	}
	title := "Network"
	if tree.Cluster != nil && features.OfOtherProvider(tree.Cluster.Spec.InfrastructureRef.Kind) {
		title = "Resource sets" // they may bring anything
	}
	return diagnosis.Step{Title: title, Done: applied >= all, Detail: fmt.Sprintf("%d of %s applied", applied, phrase.Plural(all, "resource"))}
}

func firstProblem(list []diagnosis.Problem) string {
	if len(list) == 0 {
		return ""
	}
	return diagnosis.ProblemSummary(list[0])
}

func desiredControlPlaneMachines(tree clustertree.Tree) int {
	if tree.ControlPlane != nil && !tree.ControlPlane.ExternallyManagedControlPlane() { // its replicas are no Machines
		if desired := tree.ControlPlane.Replicas().Desired; desired != nil {
			return int(*desired)
		}
	}
	return len(tree.ControlPlaneMachines())
}

// DesiredWorkers counts the workers that a cluster should have.
func DesiredWorkers(tree clustertree.Tree) int {
	count := 0
	for _, deployment := range tree.MachineDeployments {
		count += int(ptr.Deref(deployment.Spec.Replicas, 1))
	}
	for _, pool := range tree.MachinePools {
		// The step Availability covers pools without Machines.
		if infrastructure := tree.InfraPools[pool.Name]; infrastructure != nil && infrastructure.InfrastructureMachineKind() != "" {
			count += int(ptr.Deref(pool.Spec.Replicas, 1))
		}
	}
	for _, set := range tree.MachineSets {
		if metav1.GetControllerOf(&set) == nil {
			count += int(ptr.Deref(set.Spec.Replicas, 1))
		}
	}
	for _, machine := range tree.WorkerMachines() {
		if metav1.GetControllerOf(&machine) == nil {
			count++
		}
	}
	return count
}

func countJoined(list []clusterv1.Machine) int {
	count := 0
	for _, machine := range list {
		if machine.Status.NodeRef.IsDefined() {
			count++
		}
	}
	return count
}

func countReadyNodes(list []clusterv1.Machine) int {
	count := 0
	for _, machine := range list {
		if conditions.HasStatus(machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionTrue) {
			count++
		}
	}
	return count
}
