// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Steps returns the phases of an upgrade.
func Steps(tree clustertree.Tree, to string) []diagnosis.Step {
	list := []diagnosis.Step{ControlPlaneStep(tree, to)}
	for _, deployment := range tree.MachineDeployments {
		if deployment.DeletionTimestamp == nil && deployment.Spec.Template.Spec.Version == to {
			list = append(list, workersUpgradeStep(tree, deployment, to))
		}
	}
	for _, pool := range tree.MachinePools {
		if pool.DeletionTimestamp == nil && pool.Spec.Template.Spec.Version == to {
			list = append(list, poolUpgradeStep(tree, pool, to))
		}
	}
	if tree.Cluster != nil && tree.Cluster.Spec.Topology.IsDefined() {
		list = append(list, topologyStep(tree, to))
	}
	return list
}

// rolloutStep returns the step that replaces or updates machines.
func rolloutStep(title string, strategy inplace.Strategy, list []clusterv1.Machine, desired int, settled bool, to string,
	problems []diagnosis.Problem) diagnosis.Step {
	s := diagnosis.Step{Title: title}
	upgraded, old, updating := 0, 0, ""
	for _, machine := range list {
		switch record := inplace.RecordOf(&machine); {
		case record.Active():
			old, updating, s.Cause = old+1, "updating Machine "+machine.Name, "Machine "+machine.Name+": "+phrase.OneLine(record.Message(&machine))
			if record.Problem != "" {
				updating, s.Cause = s.Cause, ""
			}
		case record.Ended() || conditions.HasStatus(machine.Status.Conditions, clusterv1.UpdatingCondition, metav1.ConditionTrue):
			old++
		case machine.DeletionTimestamp != nil || machine.Spec.Version != to || conditions.HasStatus(machine.Status.Conditions, clusterv1.UpToDateCondition, metav1.ConditionFalse):
			old++
		case conditions.HasStatus(machine.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue):
			upgraded++
		}
	}
	s.Done = settled && old == 0 && upgraded >= desired && len(list) == desired
	if s.Done {
		return s
	}
	details := []string{fmt.Sprintf("%d of %s at %s and available", upgraded, phrase.Plural(desired, "machine"), to)}
	if old > 0 && strategy != inplace.Replace {
		details = append(details, fmt.Sprintf("%d to update", old))
	} else if old > 0 {
		details = append(details, fmt.Sprintf("%d to replace", old))
	}
	if updating != "" {
		details = append(details, updating)
	} else if len(problems) > 0 {
		s.Cause = diagnosis.ProblemSummary(problems[0])
	}
	s.Detail = strings.Join(details, "; ")
	return s
}

// ControlPlaneStep is done when all control-plane machines have the version and the provider reports that the
// rollout of the latest spec is complete.
func ControlPlaneStep(tree clustertree.Tree, to string) diagnosis.Step {
	const title = "Control plane"
	if tree.ControlPlane == nil {
		return diagnosis.Step{Title: title, Detail: "it does not exist"}
	}
	counters := tree.ControlPlane.Replicas()
	settled := versions.Same(tree.ControlPlane.DesiredVersion(), to)
	if observed, found, _ := unstructured.NestedInt64(tree.ControlPlane.Object, "status", "observedGeneration"); found {
		settled = settled && observed >= tree.ControlPlane.GetGeneration()
	}
	if hasHostedControlPlane(tree) {
		return hostedUpgradeStep(tree, title, to, settled)
	}
	list := tree.ControlPlaneMachines()
	desired := int(ptr.Deref(counters.Desired, int32(len(list))))
	settled = settled && int(ptr.Deref(counters.Current, int32(desired))) == desired && int(ptr.Deref(counters.UpToDate, int32(desired))) == desired &&
		!conditions.HasStatus(clustertree.Of(tree.ControlPlane).Conditions, clusterv1.RollingOutCondition, metav1.ConditionTrue)
	strategy, _ := inplace.StrategyOf(tree.ControlPlane)
	return rolloutStep(title, strategy, list, desired, settled, to, diagnosis.ControlPlaneProblems(WithoutReplacedMachines(tree)))
}

// WithoutReplacedMachines returns the tree without machines that the upgrade replaces, because they are being deleted
// or have another template. Their problems do not affect the upgrade.
func WithoutReplacedMachines(tree clustertree.Tree) clustertree.Tree {
	template := map[string]string{}
	for _, deployment := range tree.MachineDeployments {
		for _, machine := range tree.MachinesOfDeployment(&deployment) {
			template[machine.Name] = deployment.Spec.Template.Spec.InfrastructureRef.Name
		}
	}
	if tree.ControlPlane != nil {
		for _, each := range clustertree.References(clustertree.Of(tree.ControlPlane)) {
			for _, machine := range tree.ControlPlaneMachines() {
				template[machine.Name] = each.Name
			}
		}
	}
	tree.Machines = slices.DeleteFunc(slices.Clone(tree.Machines), func(machine clusterv1.Machine) bool {
		if machine.DeletionTimestamp == nil && inplace.RecordOf(&machine).Step != "" || volumes.Pinned(&machine) {
			return false
		}
		host := tree.InfraMachines[machine.Name]
		if host != nil && host.GetAnnotations()[clusterv1.PoolMachineOutdatedAnnotation] != "" {
			return true
		}
		if machine.DeletionTimestamp != nil || host == nil || template[machine.Name] == "" {
			return machine.DeletionTimestamp != nil
		}
		from := host.GetAnnotations()[clusterv1.TemplateClonedFromNameAnnotation]
		return from != "" && from != template[machine.Name]
	})
	return tree
}

// hasHostedControlPlane reports whether the control plane runs as pods or at a provider. Then it has no Machines, and
// its replicas are something else.
func hasHostedControlPlane(tree clustertree.Tree) bool {
	_, makes, _ := unstructured.NestedMap(tree.ControlPlane.Object, "spec", "machineTemplate")
	return len(tree.ControlPlaneMachines()) == 0 && (!makes || tree.ControlPlane.ExternallyManagedControlPlane())
}

// hostedUpgradeStep is done when the provider reports the version. If it reports none, its conditions count; without
// conditions either, the upgrade does not wait.
func hostedUpgradeStep(tree clustertree.Tree, title, to string, settled bool) diagnosis.Step {
	running := tree.ControlPlane.Versions()
	reported := len(running) > 0
	for _, version := range running {
		if !versions.Reached(version.Version, to) {
			return diagnosis.Step{Title: title, Detail: fmt.Sprintf("its provider still reports %s, not %s", version.Version, to)}
		}
	}
	all := clustertree.Of(tree.ControlPlane).Conditions
	for _, name := range []string{clusterv1.AvailableCondition, clusterv1.ReadyCondition} {
		if found := conditions.Find(all, name); found != nil && !reported {
			reported = true
			settled = settled && found.Status == metav1.ConditionTrue
		}
	}
	switch {
	case diagnosis.ChangingCondition(all) != nil || (reported && !settled):
		return diagnosis.Step{Title: title, Detail: "its provider is working"}
	case !reported:
		return diagnosis.Step{Title: title + " (its provider reports no version or condition, so its upgrade is not awaited)", Done: true}
	}
	return diagnosis.Step{Title: title, Done: true}
}

func workersUpgradeStep(tree clustertree.Tree, deployment clusterv1.MachineDeployment, to string) diagnosis.Step {
	desired := ptr.Deref(deployment.Spec.Replicas, 1)
	status := deployment.Status
	settled := status.ObservedGeneration >= deployment.Generation && ptr.Deref(status.Replicas, 0) == desired && ptr.Deref(status.UpToDateReplicas, 0) == desired
	for _, set := range tree.MachineSetsOf(&deployment) {
		settled = settled && !inplace.RolloutOf(&set).Delegated
	}
	strategy, _ := inplace.StrategyOf(&deployment)
	return rolloutStep("Workers "+deployment.Name, strategy, tree.MachinesOfDeployment(&deployment), int(desired), settled, to,
		diagnosis.MachineDeploymentProblems(tree, deployment))
}

// settledStep is done when a control plane with a new version can be upgraded to the next one.
func settledStep(tree clustertree.Tree, to string) diagnosis.Step {
	s := diagnosis.Step{Title: "Control plane ready for the next version"}
	if tree.ControlPlane == nil {
		return s
	}
	if err := validateControlPlaneSettled(tree, to); err != nil {
		s.Cause = phrase.OneLine(err.Error())
		return s
	}
	// The API accepts the next minor version only when the status has this one.
	reported, _, _ := unstructured.NestedString(tree.ControlPlane.Object, "status", "version")
	s.Done = reported == "" || reported == to
	if !s.Done {
		s.Detail = fmt.Sprintf("it still reports %s", reported)
	}
	return s
}
