// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/reconciling"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Status decides whether the machines of a cluster are as specified.
type Status struct {
	// Only limits it to some groups, as "Kind/name".
	Only []string
	// Scaling accepts outdated machines while the maintenance window is closed.
	Scaling bool
}

func (s Status) acceptsOutdated(tree clustertree.Tree) bool { return s.Scaling && tree.Window.Closed }

func (s Status) remainingWork(g Group, tree clustertree.Tree) string {
	scaled := !lags(g.Object) && ptr.Equal(g.Desired, g.Current) && ptr.Equal(g.Desired, g.Available)
	if s.acceptsOutdated(tree) && scaled {
		return ""
	}
	return g.remainingWork(tree)
}

func (s Status) groups(tree clustertree.Tree) []Group {
	return slices.DeleteFunc(Groups(tree), func(g Group) bool { return len(s.Only) > 0 && !slices.Contains(s.Only, g.String()) })
}

// Steps returns a step for each group, one for the work of a class, and a last one while the Cluster is not Available.
func (s Status) Steps(tree clustertree.Tree) (steps []diagnosis.Step) {
	cause := ""
	if problems := s.Problems(tree); len(problems) > 0 {
		cause = diagnosis.ProblemSummary(problems[0])
	}
	add := func(title, open string) {
		steps = append(steps, diagnosis.Step{Title: title, Done: open == "", Detail: open, Cause: cause})
	}
	// The reboots of a policy have no end for which a user waits.
	if run := hostcare.RunOf(tree.Cluster); len(s.Only) == 0 && run.Active() && (run.Policy == "" || run.Stopped != "") {
		add("Reboots", diagnosis.RebootProgress(tree))
	}
	if len(s.Only) == 0 && tree.ControlPlane == nil && tree.Cluster.Spec.ControlPlaneRef.IsDefined() {
		add("Control plane", "it does not exist "+lifecycle.Yet(lifecycle.HasRun(tree.Cluster)))
	}
	// The groups look complete until the class has changed them.
	found := conditions.Find(tree.Cluster.Status.Conditions, clusterv1.TopologyReconciledCondition)
	unobserved := found == nil || found.ObservedGeneration < tree.Cluster.Generation
	if tree.Cluster.Spec.Topology.IsDefined() && (unobserved || diagnosis.TopologyFailed(*found)) {
		add("Topology", remainingTopology(tree.Cluster))
		return steps
	}
	for _, group := range s.groups(tree) {
		if group.ControlPlane {
			add("Control plane", s.remainingWork(group, tree))
		} else {
			add("Workers "+group.GetName(), s.remainingWork(group, tree))
		}
	}
	if len(s.Only) == 0 && tree.Cluster.Spec.Topology.IsDefined() && !s.acceptsOutdated(tree) {
		add("Topology", remainingTopology(tree.Cluster))
	}
	// The Cluster follows its machines with a delay, and has further checks.
	available := conditions.Find(tree.Cluster.Status.Conditions, clusterv1.AvailableCondition)
	if len(s.Only) == 0 && diagnosis.AllDone(steps) && available != nil && available.Status != metav1.ConditionTrue {
		cause = cmp.Or(cause, strings.TrimPrefix(phrase.FirstLine(available.Message), "* "))
		add("Availability", "the Cluster is not Available yet")
	}
	return steps
}

const notObserved = "its controller has not observed the change yet"

func remainingTopology(cluster *clusterv1.Cluster) string {
	switch found := conditions.Find(cluster.Status.Conditions, clusterv1.TopologyReconciledCondition); {
	case found == nil || found.ObservedGeneration < cluster.Generation:
		return notObserved
	case reconciling.TopologyIsApplied(*found):
		return ""
	default:
		return cmp.Or(phrase.OneLine(found.Message), found.Reason)
	}
}

// lags is false for providers that report no generation.
func lags(object clustertree.Object) bool {
	observed := object.ObservedGeneration()
	status, _ := object.Content()["status"].(map[string]any)
	return observed < object.GetGeneration() && (status == nil || status["observedGeneration"] != nil)
}

// remainingWork is empty for a complete group. It also counts the Machines, because the numbers in a status follow them with a delay.
func (g Group) remainingWork(tree clustertree.Tree) string {
	pool := tree.InfraPools[g.GetName()]
	switch {
	case g.GetDeletionTimestamp() != nil:
		return "it is being deleted"
	case lags(g.Object), g.Kind == clusterv1.MachinePoolKind && pool != nil && lags(clustertree.Of(pool)):
		return notObserved
	case g.ControlPlane && len(g.Machines) == 0 && g.Kind != clustertree.KubeadmControlPlaneKind.Kind:
		if step := upgrade.ControlPlaneStep(tree, tree.ControlPlane.DesiredVersion()); !step.Done {
			return step.Detail
		}
	}
	current := ptr.Deref(g.Current, int32(len(g.Machines)))
	desired, complete := ptr.Deref(g.Desired, current), min(ptr.Deref(g.UpToDate, current), ptr.Deref(g.Available, current))
	if len(g.Machines) > 0 {
		current = max(current, int32(len(g.Machines)))
		complete = min(complete, int32(len(slices.DeleteFunc(slices.Clone(g.Machines), isIncomplete))))
	}
	text := fmt.Sprintf("%d of %s up to date and available", min(complete, desired), phrase.Plural(int(desired), "machine"))
	switch {
	case current > desired:
		return fmt.Sprintf("%s, %d to delete", text, current-desired)
	case complete < desired:
		return text
	case conditions.HasStatus(g.Conditions, clusterv1.RollingOutCondition, metav1.ConditionTrue):
		return "it still reports a rollout"
	case g.awaitsVersion(tree.Cluster):
		return "it waits for its upgrade to " + cmp.Or(machines.PinnedVersion(tree.Cluster, g.GetLabels()), tree.Cluster.Spec.Topology.Version)
	}
	return ""
}

func isIncomplete(machine clusterv1.Machine) bool {
	list := machine.Status.Conditions
	return machine.DeletionTimestamp != nil || inplace.RecordOf(&machine).Active() || hostcare.RecordOf(&machine).OutOfService() ||
		conditions.HasStatus(list, clusterv1.UpToDateCondition, metav1.ConditionFalse) ||
		!conditions.HasStatus(list, clusterv1.AvailableCondition, metav1.ConditionTrue)
}

// awaitsVersion reports whether a class will upgrade the group after others.
func (g Group) awaitsVersion(cluster *clusterv1.Cluster) bool {
	path := []string{"spec", "template", "spec", "version"}
	if g.ControlPlane {
		path = []string{"spec", "version"}
	}
	version, _, _ := unstructured.NestedString(g.Content(), path...)
	_, ofClass := g.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]
	if pinned := machines.PinnedVersion(cluster, g.GetLabels()); ofClass && pinned != "" {
		return versions.IsOlder(version, pinned)
	}
	return ofClass && versions.IsOlder(version, cluster.Spec.Topology.Version) && remainingTopology(cluster) != ""
}

// Problems returns the problems of the Cluster and of the incomplete groups.
func (s Status) Problems(tree clustertree.Tree) []diagnosis.Problem {
	list, rest := diagnosis.ClusterProblems(tree), upgrade.WithoutReplacedMachines(tree)
	if run := hostcare.RunOf(tree.Cluster); len(s.Only) == 0 && run.Active() && run.Stopped != "" {
		stop := conditions.False("HostsRebooted", hostcare.StoppedReason, run.StopMessage(tree.Cluster))
		list = append(list, diagnosis.Problem{Object: clustertree.OfCluster(tree.Cluster), Condition: stop, NeedsAction: true})
	}
	if !ptr.Deref(tree.Cluster.Status.Initialization.InfrastructureProvisioned, false) {
		list = append(list, diagnosis.InfrastructureProblems(tree)...)
	}
	for _, group := range s.groups(tree) {
		if s.remainingWork(group, tree) == "" {
			continue
		}
		switch object := group.Object.Object.(type) {
		case *clusterv1.MachineDeployment:
			list = append(list, diagnosis.MachineDeploymentProblems(rest, *object)...)
			// A paused MachineDeployment still scales.
			if cause, resume := operations.PausedBy(group.Unstructured(), nil); cause != "" &&
				conditions.HasStatus(group.Conditions, clusterv1.RollingOutCondition, metav1.ConditionTrue) {
				paused := conditions.True(clusterv1.PausedCondition, clusterv1.PausedReason, "resume it with: "+resume)
				list = append(list, diagnosis.Problem{Object: group.Object, Condition: paused, NeedsAction: true})
			}
		case *clusterv1.MachinePool:
			list = append(list, diagnosis.MachinePoolProblems(rest, *object)...)
		case *clusterv1.MachineSet:
			list = append(list, diagnosis.WorkerProblems(rest)...)
		default:
			list = append(list, diagnosis.ControlPlaneProblems(rest)...)
		}
	}
	return diagnosis.ActionFirst(slices.DeleteFunc(list, func(p diagnosis.Problem) bool { return s.Scaling && p.IsHeld() }))
}

// Summary describes a complete rollout.
func (s Status) Summary(tree clustertree.Tree) string {
	count := 0
	for _, group := range s.groups(tree) {
		count += int(ptr.Deref(group.Current, 0))
	}
	subject := cmp.Or(strings.Join(s.Only, " and "), "Cluster/"+tree.Cluster.Name)
	if s.acceptsOutdated(tree) {
		return fmt.Sprintf("The scaling of %s is complete: %s available.", subject, phrase.Plural(count, "machine"))
	}
	return fmt.Sprintf("The rollout of %s is complete: %s up to date and available.", subject, phrase.Plural(count, "machine"))
}
