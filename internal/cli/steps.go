// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

// step is a phase in the creation of a cluster.
type step struct {
	Title string
	Done  bool
	// Detail is the reason why the step is not done.
	Detail string
}

// creationSteps returns the phases in order. A later one can be done before an earlier one.
func creationSteps(tree clustertree.Tree) []step {
	if tree.Cluster == nil {
		return []step{{Title: "Cluster", Detail: "it does not exist"}}
	}
	list := []step{infrastructureStep(tree), controlPlaneStep(tree)}
	if len(tree.ResourceSets) > 0 {
		list = append(list, networkStep(tree))
	}
	workersWanted := desiredWorkers(tree)
	if workersWanted > 0 {
		joined := countJoined(tree.WorkerMachines())
		list = append(list, step{
			Title: "Workers", Done: joined >= workersWanted,
			Detail: fmt.Sprintf("%d of %d joined", joined, workersWanted),
		})
	}
	desired := workersWanted + desiredControlPlaneMachines(tree)
	ready := countReadyNodes(tree.Machines)
	return append(list, step{
		Title: "Nodes", Done: ready >= desired && len(tree.Machines) == desired,
		Detail: fmt.Sprintf("%d of %d Ready", ready, desired),
	}, availabilityStep(tree))
}

// availabilityStep returns the last step: nodes can be Ready while parts of the control plane are still
// starting.
func availabilityStep(tree clustertree.Tree) step {
	s := step{Title: "Availability", Detail: "not reported yet"}
	if available := conditions.Find(tree.Cluster.Status.Conditions, clusterv1.AvailableCondition); available != nil {
		s.Done = available.Status == metav1.ConditionTrue
		s.Detail = dropRepeatedCauses(strings.TrimPrefix(firstLine(available.Message), "* "))
	}
	if s.Done {
		s.Detail = ""
	}
	return s
}

func allDone(list []step) bool {
	return !slices.ContainsFunc(list, func(s step) bool { return !s.Done })
}

// dropRepeatedCauses removes from "a: cause; b: cause" the parts with a cause that was named before.
func dropRepeatedCauses(text string) string {
	seen := map[string]bool{}
	parts := slices.DeleteFunc(strings.Split(text, "; "), func(part string) bool {
		cause := part[strings.LastIndex(part, ": ")+1:]
		again := seen[cause]
		seen[cause] = true
		return again
	})
	return strings.Join(parts, "; ")
}

func infrastructureStep(tree clustertree.Tree) step {
	s := step{Title: "Infrastructure", Done: ptr.Deref(tree.Cluster.Status.Initialization.InfrastructureProvisioned, false)}
	if !s.Done {
		s.Detail = firstProblem(diagnosis.InfrastructureProblems(tree))
	}
	return s
}

func controlPlaneStep(tree clustertree.Tree) step {
	s := step{Title: "Control plane", Done: ptr.Deref(tree.Cluster.Status.Initialization.ControlPlaneInitialized, false)}
	if !s.Done {
		s.Detail = firstProblem(diagnosis.ControlPlaneProblems(tree))
	}
	return s
}

func networkStep(tree clustertree.Tree) step {
	applied, all := 0, 0
	for _, set := range tree.ResourceSets {
		count, _ := tree.AppliedResources(set)
		applied, all = applied+count, all+len(set.Spec.Resources)
	}
	return step{Title: "Network", Done: applied >= all, Detail: fmt.Sprintf("%d of %s applied", applied, plural(all, "resource"))}
}

func firstProblem(list []diagnosis.Problem) string {
	if len(list) == 0 {
		return ""
	}
	return problemSummary(list[0])
}

func desiredControlPlaneMachines(tree clustertree.Tree) int {
	if tree.ControlPlane != nil {
		if desired := tree.ControlPlane.Replicas().Desired; desired != nil {
			return int(*desired)
		}
	}
	return len(tree.ControlPlaneMachines())
}

func desiredWorkers(tree clustertree.Tree) int {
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
